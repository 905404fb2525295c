/** The bytes that a process or cgroup has read from and written to disks. */
export interface DiskIo {
  readonly readBytes: number;
  readonly writtenBytes: number;
}

export const NO_IO: DiskIo = { readBytes: 0, writtenBytes: 0 };

export function addIo(a: DiskIo, b: DiskIo): DiskIo {
  return { readBytes: a.readBytes + b.readBytes, writtenBytes: a.writtenBytes + b.writtenBytes };
}

/** The result is never negative. */
export function subtractIo(a: DiskIo, b: DiskIo): DiskIo {
  return {
    readBytes: Math.max(0, a.readBytes - b.readBytes),
    writtenBytes: Math.max(0, a.writtenBytes - b.writtenBytes),
  };
}
