import { MemoryCopy } from './index.ts';
import { fastCopyContract } from './fast-copy.suite.ts';

fastCopyContract('the copy in memory', async () => new MemoryCopy());
