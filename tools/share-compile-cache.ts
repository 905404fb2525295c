/**
 * A Vitest setup file. Node saves its compile cache when a worker exits, so concurrent workers would each
 * strip the types of the same libraries and compile them.
 */
import module from 'node:module';
import { beforeAll } from 'vitest';

// Node 20 has no compile cache.
if ('flushCompileCache' in module) beforeAll(() => module.flushCompileCache());
