/** Import this before a schema. Zod would probe `eval`, which the Content Security Policy reports. */
import { config } from 'zod';

config({ jitless: true });
