import { closeSync, constants, openSync, read, readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { promisify } from 'node:util';

const readInto = promisify(read);

/** Node also accepts numeric flags here, although its types do not. */
const FLAG = (constants.O_RDONLY | constants.O_NONBLOCK) as unknown as string;

/**
 * Reads a `/proc` file on the main thread, because procfs does no disk I/O and the pool's threads may be
 * blocked. O_NONBLOCK prevents a hang if the path is something else, such as a pipe.
 */
export function readText(path: string): string {
  return readFileSync(path, { encoding: 'utf8', flag: FLAG });
}

/** Small enough for Node to allocate from its buffer pool. */
export const READ_BYTES = 1_024;

/**
 * Reads the first KiB of a kernel file whose content a driver or a lock can delay. Only the read uses a pool
 * thread, because opening and closing a procfs or sysfs file does not block.
 * @returns undefined on an error, such as an exited process or a disconnected sensor.
 */
export async function readOnThread(path: string): Promise<string | undefined> {
  let fd: number | undefined;
  try {
    fd = openSync(path, FLAG);
    return await readChunk(fd, Buffer.allocUnsafe(READ_BYTES), 'utf8');
  } catch {
    return undefined;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/** Reads up to `bytesMax` of a kernel file on a pool thread. @throws the error of the system call. */
export async function readStart(path: string, bytesMax: number): Promise<string> {
  const fd = openSync(path, FLAG);
  try {
    const buffer = Buffer.allocUnsafe(bytesMax);
    let length = 0;
    while (length < bytesMax) {
      const { bytesRead } = await readInto(fd, buffer, length, bytesMax - length, null);
      if (bytesRead === 0) break;
      length += bytesRead;
    }
    return buffer.toString('utf8', 0, length);
  } finally {
    closeSync(fd);
  }
}

/** Reads up to `bytesMax` of a regular file. All calls use a pool thread, because a disk can hang. */
export async function readDiskFile(path: string, bytesMax: number): Promise<string> {
  const file = await open(path, FLAG);
  try {
    const { size } = await file.stat();
    const { buffer, bytesRead } = await file.read({ buffer: Buffer.allocUnsafe(Math.min(size, bytesMax)) });
    return buffer.toString('utf8', 0, bytesRead);
  } finally {
    await file.close();
  }
}

/** Reads the next bytes of a file on a pool thread. The text is empty at the end of the file. */
export function readChunk(fd: number, buffer: Buffer, encoding: BufferEncoding): Promise<string> {
  return new Promise((resolve, reject) => {
    read(fd, buffer, 0, buffer.length, null, (error, bytes) =>
      error === null ? resolve(buffer.toString(encoding, 0, bytes)) : reject(error),
    );
  });
}

/** Returns the result of `access`, or undefined if the file is missing or the kernel facility is disabled. */
export function ifPresent<T>(access: () => T): T | undefined {
  try {
    return access();
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (['ENOENT', 'ENOTDIR', 'ENODEV', 'ENOTSUP', 'EOPNOTSUPP'].includes(code)) return undefined;
    throw error;
  }
}
