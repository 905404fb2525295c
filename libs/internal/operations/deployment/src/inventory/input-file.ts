import { readFileSync, statSync } from 'node:fs';
import { Fault } from '@ringwatch/kernel';

const FILE_BYTES_MAX = 1024 * 1024;
const READ_ERRORS: Readonly<Record<string, string>> = {
  ENOENT: 'the file does not exist',
  EACCES: 'permission denied',
};

/** Reads the inventory, or a file that it names. @throws {Fault} `invalid_argument` */
export function readInputFile(path: string): Buffer {
  let cause: string;
  try {
    const stats = statSync(path);
    if (stats.isFile() && stats.size <= FILE_BYTES_MAX) return readFileSync(path);
    cause = stats.isFile()
      ? `it has ${stats.size} bytes, and the limit is ${FILE_BYTES_MAX}`
      : 'it is not a regular file';
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    cause = READ_ERRORS[code] ?? code;
  }
  throw new Fault('invalid_argument', `cannot read ${path}: ${cause}`);
}
