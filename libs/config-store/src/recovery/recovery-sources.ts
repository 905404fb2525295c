/** The parts of a recovery that only config-sync can reach: its stores, its memory and the epoch. */
import type { KvStore } from '@ringwatch/consul-client';
import { Fault, toFault } from '@ringwatch/kernel';
import { CONFIG_EPOCH_MAX } from '@ringwatch/redis-keyspace';
import { z } from 'zod';
import type { CarryOver } from '../carry-over/carry-over.ts';
import type { SourceRecord } from '../carry-over/source-record.ts';
import type { ConfigCopy } from '../config-copy.ts';
import type { ConfigReader } from '../config-reader.ts';
import { decodeEpoch, type ConfigDocument } from '../document.ts';
import { ALL_FAMILIES, type Family } from '../families.ts';
import { META_KEY } from '../layout.ts';
import { whyUnreadable } from '../read/copy-view.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { SourceOfTruth } from '../source-of-truth.ts';
import { NO_VERSION } from '../version.ts';
import { describeSaved, savedSourceSchema, toSavedSource, type FamilyFilter } from './saved-source.ts';

/** Leaves half of the epochs for later rollbacks, whatever a client requests. */
export const REQUESTED_EPOCH_MAX = CONFIG_EPOCH_MAX / 2;

const stored = savedSourceSchema.describe('The source of truth. An unreadable document has the value null');

export const refillSourcesSchema = z.object({
  stored,
  epoch: z.number().describe('The epoch of the source of truth; 0 if it has none'),
  saved: savedSourceSchema.describe('The documents in the memory of config-sync'),
  redis: savedSourceSchema
    .optional()
    .describe('The Redis copy. Absent if there is none, or it is unreadable'),
  redisFault: z.string().optional(),
});
export const mergeSourcesSchema = z.object({ stored, embedded: savedSourceSchema });

export type RefillSources = z.output<typeof refillSourcesSchema>;
export type MergeSources = z.output<typeof mergeSourcesSchema>;

export interface RecoverySourcesOptions {
  readonly kv: KvStore;
  readonly copy: ConfigCopy | undefined;
  readonly reader: Pick<ConfigReader, 'documents' | 'get'>;
  /** Undefined if the embedded store is the source of truth. */
  readonly carryOver: CarryOver | undefined;
  readonly sourceRecord?: SourceRecord;
}

export class RecoverySources {
  readonly #options: RecoverySourcesOptions;
  readonly #sourceOfTruth: SourceOfTruth;

  constructor(options: RecoverySourcesOptions) {
    this.#options = options;
    this.#sourceOfTruth = new SourceOfTruth(options.kv);
  }

  /** The source of truth is read last, so it has every write that the copies have. */
  async readForRefill(isVisible: FamilyFilter): Promise<RefillSources> {
    const copy = await this.#readCopy(isVisible);
    const saved = describeSaved(this.#options.reader, isVisible, ALL_FAMILIES);
    const current = await this.#readStored(ALL_FAMILIES.filter(isVisible));
    const meta = await this.#options.kv.get(META_KEY);
    return { stored: current, epoch: meta === undefined ? 0 : decodeEpoch(meta), saved, ...copy };
  }

  /** @throws {Fault} `failed_precondition`, reason `consul_unused`, if config-sync runs without Consul. */
  async readForMerge(isVisible: FamilyFilter): Promise<MergeSources> {
    const families = ALL_FAMILIES.filter(isVisible);
    const embedded = toSavedSource(await this.#requireCarryOver().readDocuments(), families, Infinity);
    return { stored: await this.#readStored(families), embedded };
  }

  /** Ends the warning about the former source of truth. @throws {Fault} as {@link readForMerge}. */
  dismissEmbedded(): Promise<void> {
    const { sourceRecord } = this.#options;
    if (sourceRecord?.formerConsul !== undefined) return sourceRecord.dismiss();
    return this.#requireCarryOver().dismiss();
  }

  /** Makes the stored documents supersede all versions up to the epoch `after`. Returns the epoch. */
  supersede(after: number): Promise<number> {
    return this.#sourceOfTruth.raiseEpoch(after + 1);
  }

  #requireCarryOver(): CarryOver {
    const { carryOver } = this.#options;
    if (carryOver !== undefined) return carryOver;
    const detail =
      'config-sync uses its embedded store, so there is nothing to merge; start it with Consul first';
    throw new Fault('failed_precondition', detail, { reason: 'consul_unused' });
  }

  async #readCopy(isVisible: FamilyFilter): Promise<Pick<RefillSources, 'redis' | 'redisFault'>> {
    const { copy } = this.#options;
    if (copy === undefined) return {};
    const families = ALL_FAMILIES.filter((family) => RINGWATCH.isCopied(family)).filter(isVisible);
    try {
      const listings = await Promise.all(families.map((family) => copy.read(family)));
      const readable = listings.flat().filter((document) => whyUnreadable(RINGWATCH, document) === undefined);
      return { redis: toSavedSource(readable, families, 0) };
    } catch (error) {
      return { redisFault: toFault(error).detail };
    }
  }

  /** Omits the families that Consul denies. */
  async #readStored(wanted: readonly Family[]): Promise<RefillSources['stored']> {
    const families: Family[] = [];
    const documents: ConfigDocument[] = [];
    for (const family of wanted) {
      const reads = await this.#sourceOfTruth.readFamily(family).catch((error: unknown) => {
        if (toFault(error).code !== 'permission_denied') throw error;
        return undefined;
      });
      if (reads === undefined) continue;
      families.push(family);
      for (const [key, { document }] of reads)
        documents.push(document ?? { family, key, version: NO_VERSION, text: 'null', hash: '', atMs: 0 });
    }
    return toSavedSource(documents, families, 0);
  }
}
