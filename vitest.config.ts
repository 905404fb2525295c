/** Runs a suite of several projects at once, so that their common modules are transformed and loaded once. */
import { vitestConfig } from './vitest.shared.ts';

export default vitestConfig();
