/** Locates the Deno binary, and builds the command line that confines it. */
import { createRequire } from 'node:module';
import { devNull } from 'node:os';
import { formatHostPort } from '@ringwatch/kernel';

const LIBC = process.platform === 'linux' ? '-glibc' : '';
/** The optional dependency that contains Deno for this platform. */
export const RUNTIME_PACKAGE = `@deno/${process.platform}-${process.arch}${LIBC}`;

/** The child inherits no variables, which may hold secrets. With this DENO_DIR, Deno caches in memory. */
export const RUNTIME_ENV = {
  DENO_DIR: devNull,
  DENO_NO_UPDATE_CHECK: '1',
  DENO_NO_PACKAGE_JSON: '1',
  NO_COLOR: '1',
  MALLOC_ARENA_MAX: '2',
};

/** Returns the path of the Deno binary, or undefined if {@link RUNTIME_PACKAGE} is not installed. */
export function findRuntime(): string | undefined {
  try {
    return createRequire(import.meta.url).resolve(`${RUNTIME_PACKAGE}/deno`);
  } catch {
    return undefined;
  }
}

/** The arguments that run `script` with one permission: network access to `hostname:port`. */
export function runtimeArguments(script: string, hostname: string, port: number): string[] {
  return [
    'run',
    '--quiet',
    '--unstable-net',
    '--no-config',
    '--no-lock',
    '--no-remote',
    '--no-npm',
    '--no-prompt',
    '--no-code-cache',
    '--v8-flags=--expose-gc,--max-semi-space-size=4',
    `--allow-net=${formatHostPort(hostname, port)}`,
    script,
  ];
}
