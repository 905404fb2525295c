/** Failing disks for a broker: system call errors injected by strace, and real mounts. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, rmSync, statfsSync, truncateSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Number of segments that the log may use during a short run. */
const SEGMENTS = 100;

export type DiskCall = 'pwrite64' | 'fdatasync';

/** Returns a command prefix that records a broker's writes and syncs, for `readTrace`. */
export function recording(trace: string, syncDelayMs = 0): string[] {
  const delay = syncDelayMs === 0 ? [] : ['-e', `inject=fdatasync:delay_enter=${1_000 * syncDelayMs}`];
  return [
    'strace',
    '-f',
    '-y',
    '--seccomp-bpf',
    '-e',
    'trace=pwrite64,fdatasync',
    ...delay,
    '-s',
    '0',
    '-o',
    trace,
  ];
}

/**
 * Returns a command prefix under which `call` fails with EIO on `files`, from each thread's `from`-th call.
 */
export function failing(call: DiskCall, files: readonly string[], from: number, trace: string): string[] {
  const inject = ['-e', `trace=${call}`, '-e', `inject=${call}:error=EIO:when=${from}+`];
  return ['strace', '-f', '--seccomp-bpf', ...inject, ...files.flatMap((file) => ['-P', file]), '-o', trace];
}

/** Lists every log file name that the broker's next run may use. */
export function logFiles(dataDir: string): string[] {
  const folder = join(dataDir, 'raft', 'wal');
  const present = existsSync(folder) ? readdirSync(folder).map((name) => Number.parseInt(name, 10)) : [];
  const [from = 1] = present.filter((number) => number > 0).toSorted((a, b) => a - b);
  return Array.from({ length: SEGMENTS }, (_, i) => String(from + i).padStart(12, '0')).flatMap((number) =>
    [`${number}.wal`, `spare-${number}.wal`].map((name) => join(folder, name)),
  );
}

/** A small in-memory file system mounted at `folder`, which can be filled. */
export class SmallDisk {
  readonly #folder: string;
  readonly #ballast: string;

  constructor(folder: string, sizeMib: number) {
    this.#folder = folder;
    mkdirSync(folder, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${sizeMib}m`, 'tmpfs', folder]);
    this.#ballast = join(folder, 'ballast');
  }

  /** Fills the disk until only `leftBytes` are free. */
  fill(leftBytes: number): void {
    const { bavail, bsize } = statfsSync(this.#folder);
    try {
      writeFileSync(this.#ballast, Buffer.alloc(Math.max(0, bavail * bsize - leftBytes)));
    } catch (error) {
      // The broker used the space first.
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    }
  }

  /** Frees the space that {@link fill} used. */
  makeRoom(): void {
    rmSync(this.#ballast, { force: true });
  }

  unmount(): void {
    execFileSync('umount', [this.#folder]);
  }
}

/** A loop-device file system mounted at `folder`, which turns read-only on any error. */
export class FragileDisk {
  readonly #folder: string;
  readonly #image: string;

  constructor(folder: string, image: string, sizeMib: number) {
    this.#folder = folder;
    this.#image = image;
    mkdirSync(folder, { recursive: true });
    writeFileSync(image, '');
    truncateSync(image, sizeMib * 1024 * 1024);
    execFileSync('mkfs.ext4', ['-q', '-m', '0', image]);
    this.#mount();
  }

  /** Triggers ext4's reaction to a corrupt block. */
  breakDown(): void {
    const device = execFileSync('findmnt', ['-no', 'SOURCE', this.#folder], { encoding: 'utf8' });
    writeFileSync(`/sys/fs/ext4/${basename(device.trim())}/trigger_fs_error`, '1');
  }

  /** Runs fsck and remounts the file system. No process may be using it. */
  repair(): void {
    this.unmount();
    try {
      execFileSync('e2fsck', ['-p', this.#image], { stdio: 'ignore' });
    } catch (error) {
      // Exit code 1 means that errors were corrected, as expected.
      if ((error as { status?: number }).status !== 1) throw error;
    }
    this.#mount();
  }

  unmount(): void {
    execFileSync('umount', [this.#folder]);
  }

  #mount(): void {
    execFileSync('mount', ['-o', 'loop,errors=remount-ro', this.#image, this.#folder]);
  }
}
