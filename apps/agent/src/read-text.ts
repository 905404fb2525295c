import { constants, readFileSync } from 'node:fs';

/** Node also accepts numeric flags here, although its types do not. */
const FLAG = (constants.O_RDONLY | constants.O_NONBLOCK) as unknown as string;

/**
 * Reads a `/proc` file on the main thread, because procfs does no disk I/O and the pool's threads may be
 * blocked. O_NONBLOCK prevents a hang if the path is something else, such as a pipe.
 */
export function readText(path: string): string {
  return readFileSync(path, { encoding: 'utf8', flag: FLAG });
}
