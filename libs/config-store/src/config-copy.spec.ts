import { MemoryCopy } from './index.ts';
import { configCopyContract } from './config-copy.suite.ts';

configCopyContract('the copy in memory', async () => new MemoryCopy());
