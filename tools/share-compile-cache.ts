/**
 * A Vitest setup file. Node saves its compile cache when a worker exits, so concurrent workers would each
 * strip the types of the same libraries and compile them.
 */
import { flushCompileCache } from 'node:module';
import { beforeAll } from 'vitest';

beforeAll(() => flushCompileCache());
