/** The file `store.json`, from which a broker knows which stores to open before it has read any log. */
import { existsSync } from 'node:fs';
import { readFile, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { StorePhase } from '@ringwatch/cluster';
import { Fault } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import { BLOCKS_FOLDER } from '@ringwatch/sealing';
import { z } from 'zod';
import { REDIS_FLAG } from './switch-obstacles.ts';

const STORE_ENTRIES = [BLOCKS_FOLDER, 'compacting', 'data.mdb', 'lock.mdb'];

/** `stale`: the cluster uses Redis without a switch, so an embedded store would lack its history. */
const recordSchema = z.object({ version: z.literal(1), phase: z.enum(['both', 'moved', 'redis', 'stale']) });

export type RecordedPhase = z.output<typeof recordSchema>['phase'];

export interface StartConditions {
  readonly storeFolder: string;
  readonly hasRedis: boolean;
  /** The log was created by this start or by a migration, so no embedded store belongs to it. */
  readonly isNewLog: boolean;
  readonly hasEmbeddedPeer: boolean;
}

export class StoreRecord {
  #saving: Promise<unknown> = Promise.resolve();

  private constructor(
    private readonly path: string,
    public phase: RecordedPhase | undefined,
  ) {}

  /** @throws {Fault} `data_loss` if the file is corrupt. */
  static async open(dataDir: string): Promise<StoreRecord> {
    const path = join(dataDir, 'store.json');
    if (!existsSync(path)) return new StoreRecord(path, undefined);
    const text = await readFile(path, 'utf8');
    try {
      return new StoreRecord(path, recordSchema.parse(JSON.parse(text)).phase);
    } catch (cause) {
      const detail = `cannot read ${path}: it is corrupt; delete it, and the broker rebuilds it from its log`;
      throw new Fault('data_loss', detail, { cause });
    }
  }

  /**
   * Decides whether the broker starts on its embedded store.
   * @throws {Fault} `failed_precondition` without Redis, if the history is there.
   */
  async startsEmbedded({
    storeFolder,
    hasRedis,
    isNewLog,
    hasEmbeddedPeer,
  }: StartConditions): Promise<boolean> {
    if (!hasRedis && this.phase !== undefined) throw redisRequired(this.phase);
    if (!hasRedis) return true;
    if (this.phase !== undefined) return this.phase === 'both';
    const hasStore = existsSync(join(storeFolder, 'data.mdb'));
    if (!isNewLog) return hasStore || hasEmbeddedPeer;
    if (hasStore) await this.save('stale');
    return false;
  }

  /** Saves run in the order of the calls. */
  save(phase: RecordedPhase): Promise<void> {
    const saved = this.#saving.then(() => this.#write(phase));
    this.#saving = saved.catch(() => undefined);
    return saved;
  }

  async #write(phase: RecordedPhase): Promise<void> {
    if (phase === this.phase) return;
    await replaceFile(this.path, JSON.stringify({ version: 1, phase }));
    this.phase = phase;
  }
}

/** @param phase the last phase that this broker knows. The cluster may have advanced since. */
export function redisRequired(phase: RecordedPhase | StorePhase): Fault {
  const history =
    phase === 'both'
      ? 'Until `ringwatch store move` has run, the embedded store has all history, and an empty Redis can ' +
        'replace a lost one'
      : `The history ${phase === 'stale' ? 'is in' : 'has moved to'} that Redis`;
  const detail =
    `cannot run without Redis: this cluster ${phase === 'stale' ? 'uses' : 'has switched to'} it; ` +
    `set ${REDIS_FLAG}, or pass --redis URL to ringwatch start. ${history}. ` +
    'See docs/operations/storage.md#go-back-to-the-embedded-store';
  return new Fault('failed_precondition', detail, { reason: 'redis_required' });
}

/** Deletes a closed embedded store. It is idempotent. */
export async function deleteStoreFolder(folder: string): Promise<void> {
  for (const name of STORE_ENTRIES) await rm(join(folder, name), { recursive: true, force: true });
  // The folder stays if it is a mount point, or has other files.
  await rmdir(folder).catch(() => undefined);
}

/** Returns the folder of the embedded store. */
export function storeFolderIn(dataDir: string): string {
  return join(dataDir, 'store');
}
