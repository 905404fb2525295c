/** Describes an internal error to a client in fixed words, because its message may hold a secret. */
import type { Fault } from '@ringwatch/kernel';

const CAUSES_MAX = 8;
const SYSTEM_ERRORS: ReadonlyMap<string, string> = new Map([
  ['ENOSPC', "the server's disk is full; free some space"],
  ['EDQUOT', "the server's disk quota is exhausted; free some space"],
  ['EROFS', "the server's file system is read-only; check the disk, and mount it writable"],
  ['EIO', "the server's disk has failed a read or a write; check the disk"],
  ['EACCES', 'the server may not access a file; check the owner and the mode'],
  ['EPERM', 'the server may not perform a system call; check the owner of its files, and its sandbox'],
  ['ENOENT', 'a file of the server is missing'],
  ['ENOTDIR', 'the server has found a file in place of a folder; move that file away'],
  ['EEXIST', 'a file is in the way of one that the server creates; move that file away'],
  ['EISDIR', 'the server has found a folder in place of a file; move that folder away'],
  ['EMFILE', 'the server has too many open files; raise its limit'],
  ['ENFILE', "the server's machine has too many open files; raise fs.file-max"],
  ['ENOMEM', 'the server is out of memory'],
]);

export function describeInternalError(fault: Fault): string {
  const cause =
    findSystemError(fault) ?? (fault.code === 'data_loss' ? 'data is corrupt or lost' : undefined);
  return cause === undefined ? 'internal error' : `internal error: ${cause}`;
}

/** A system error loses its code on the way from a worker thread or a broker, but its message names it. */
function findSystemError(fault: Fault): string | undefined {
  let error: unknown = fault;
  for (let depth = 0; depth < CAUSES_MAX && error instanceof Error; depth++) {
    const code =
      /\b(E[A-Z]+)(?:: |\)$)/.exec(error.message)?.[1] ?? (error as NodeJS.ErrnoException).code ?? '';
    const description = SYSTEM_ERRORS.get(code);
    if (description !== undefined) return `${description} (${code})`;
    error = error.cause;
  }
  return undefined;
}
