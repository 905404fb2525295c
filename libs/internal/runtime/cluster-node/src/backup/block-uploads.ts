/** Collects the pieces of the blocks that a restore uploads, in a folder that each start empties. */
import { mkdir, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { BlockReader, FolderBucket } from '@ringwatch/history-blocks';
import { Fault, type Clock } from '@ringwatch/kernel';
import { spareBytesIn } from '@ringwatch/metrics-store';

/** One more upload replaces the oldest. */
const UPLOADS_MAX = 8;
const IDLE_MS_MAX = 1_800_000;

interface Upload {
  readonly bytes: number;
  readonly cancelExpiry: () => void;
}

export class BlockUploads {
  /** The name of an object is the id of its upload. */
  readonly reader: BlockReader;
  readonly #uploads = new Map<string, Upload>();

  constructor(
    private readonly folder: string,
    private readonly clock: Clock,
  ) {
    this.reader = new BlockReader(new FolderBucket(folder), 1);
  }

  /** Idempotent. @param id a UUID. @throws {Fault} `upload_unknown` after a gap, or `disk_full`. */
  async write(id: string, offset: number, piece: Uint8Array): Promise<void> {
    if (offset > 0 && offset > this.bytesOf(id)) throw unknownUpload(id);
    await mkdir(this.folder, { recursive: true });
    const bytes = offset + piece.length;
    // The store needs the same space again.
    if ((await spareBytesIn(this.folder)) < bytes + piece.length) {
      const detail = `cannot store an uploaded block in ${this.folder}: the disk is full; free some space`;
      throw new Fault('resource_exhausted', detail, { reason: 'disk_full' });
    }
    this.#uploads.get(id)?.cancelExpiry();
    const cancelExpiry = this.clock.after(IDLE_MS_MAX, () => void this.remove(id));
    this.#uploads.set(id, { bytes, cancelExpiry });
    for (const oldest of [...this.#uploads.keys()].slice(0, -UPLOADS_MAX)) await this.remove(oldest);
    const file = await open(join(this.folder, id), offset === 0 ? 'w' : 'r+');
    try {
      await file.write(piece, 0, piece.length, offset);
    } finally {
      await file.close();
    }
  }

  bytesOf(id: string): number {
    const upload = this.#uploads.get(id);
    if (upload === undefined) throw unknownUpload(id);
    return upload.bytes;
  }

  /** Never rejects. */
  async remove(id: string): Promise<void> {
    this.#uploads.get(id)?.cancelExpiry();
    this.#uploads.delete(id);
    await Promise.allSettled([this.reader.bucket.delete(id)]);
  }

  async clear(): Promise<void> {
    for (const id of this.#uploads.keys()) await this.remove(id);
    await rm(this.folder, { recursive: true, force: true });
  }
}

function unknownUpload(id: string): Fault {
  const detail = `the upload ${id} is unknown or incomplete; upload the block again from offset 0`;
  return new Fault('failed_precondition', detail, { reason: 'upload_unknown' });
}
