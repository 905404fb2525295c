/**
 * The latest version report of each consumer, kept in memory, and the rules for its state. Performs no I/O.
 *
 * 1. `silent`: it has stopped, or sent no report for {@link SILENT_AFTER_MS}. After {@link EXPIRE_AFTER_MS}
 *    the consumer is removed.
 * 2. `rejecting`: it ignores a document or a family, and runs the last good version instead.
 * 3. `behind`: a family that it follows differs from the source of truth.
 * 4. `current`: none of the above. The first state that applies is reported.
 */
import { Fault, type Clock } from '@ringwatch/kernel';
import { z } from 'zod';
import { idOf, type ConfigDocument } from '../document.ts';
import { compareVersions, NO_VERSION, parseVersion, type ConfigVersion } from '../version.ts';
import {
  checkVersionReport,
  CONSUMER_ROLES,
  familyOfId,
  summariseFamily,
  type FamilyVersion,
  type VersionReport,
} from './version-report.ts';

/** Three missed periodic reports. */
export const SILENT_AFTER_MS = 35_000;
export const EXPIRE_AFTER_MS = 3_600_000;
export const CONSUMERS_MAX = 1_000;
const BEHIND_IDS_MAX = 20;

export const consumerSchema = z
  .object({
    role: z.enum(CONSUMER_ROLES),
    name: z.string(),
    state: z.enum(['current', 'behind', 'rejecting', 'silent']),
    lastSeenMs: z.number().describe('The time of its last report, Unix milliseconds'),
    behind: z.array(z.string()).describe('Up to 20 changes that it lacks, as family/key or family'),
    rejected: z.array(z.object({ id: z.string(), detail: z.string() })),
  })
  .meta({ id: 'Consumer' });
export type Consumer = z.output<typeof consumerSchema>;

interface Entry {
  readonly report: VersionReport;
  readonly lastSeenMs: number;
  readonly monotonicMs: number;
}

export class ConsumerTable {
  readonly #clock: Clock;
  /** By `role/name`, least recently seen first. */
  readonly #entries = new Map<string, Entry>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Stores a report. A full table evicts its longest-silent consumer.
   * @throws {Fault} `invalid_argument` for a bad report; `resource_exhausted` if no consumer can be evicted.
   */
  record(received: unknown): void {
    const report = checkVersionReport(received);
    const id = `${report.role}/${report.name}`;
    if (!this.#entries.delete(id) && this.#entries.size >= CONSUMERS_MAX) this.#evictFor(id);
    const times = { lastSeenMs: this.#clock.nowMs(), monotonicMs: this.#clock.monotonicMs() };
    this.#entries.set(id, { report, ...times });
  }

  /**
   * Returns the consumers, sorted by role and name.
   * @param documents the source of truth, including tombstones.
   * @param isVisible whether the caller may see the ids and errors of a family. It does not affect states.
   */
  list(documents: readonly ConfigDocument[], isVisible: (family: string) => boolean): Consumer[] {
    for (const [id, entry] of this.#entries)
      if (this.#ageMs(entry) >= EXPIRE_AFTER_MS) this.#entries.delete(id);
    const byState = new Map<string, readonly string[]>();
    const missing = (reported: FamilyVersion): readonly string[] => {
      const key = JSON.stringify(reported);
      const ids = byState.getOrInsertComputed(key, () => missingChanges(reported, documents));
      return ids;
    };
    return [...this.#entries]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([, entry]) => {
        const { role, name, families, rejected } = entry.report;
        const behind = families.flatMap(missing);
        return {
          role,
          name,
          state: this.#stateOf(entry, behind),
          lastSeenMs: entry.lastSeenMs,
          behind: behind.filter((id) => isVisible(familyOfId(id))).slice(0, BEHIND_IDS_MAX),
          rejected: rejected.filter(({ id }) => isVisible(familyOfId(id))),
        };
      });
  }

  #stateOf(entry: Entry, behind: readonly string[]): Consumer['state'] {
    if (entry.report.stopped === true || this.#ageMs(entry) >= SILENT_AFTER_MS) return 'silent';
    if (entry.report.rejected.length > 0) return 'rejecting';
    return behind.length > 0 ? 'behind' : 'current';
  }

  #evictFor(id: string): void {
    const [oldest] = this.#entries;
    if (oldest === undefined || this.#ageMs(oldest[1]) < SILENT_AFTER_MS) {
      const detail = `cannot record ${id}: ${CONSUMERS_MAX} consumers are reporting, which is the limit`;
      throw new Fault('resource_exhausted', detail, { reason: 'too_many_consumers' });
    }
    this.#entries.delete(oldest[0]);
  }

  #ageMs({ monotonicMs }: Entry): number {
    return this.#clock.monotonicMs() - monotonicMs;
  }
}

function missingChanges(reported: FamilyVersion, documents: readonly ConfigDocument[]): readonly string[] {
  const { family } = reported;
  const truth = summariseFamily(family, documents);
  if (truth.digest === reported.digest) return [];
  const newest = newestOf(reported);
  // The consumer received a change after `documents` was read.
  if (compareVersions(newest, newestOf(truth)) > 0) return [];
  const later = documents.filter((one) => one.family === family && compareVersions(one.version, newest) > 0);
  return later.length > 0 ? later.slice(0, BEHIND_IDS_MAX).map(idOf) : [family];
}

function newestOf({ newest }: FamilyVersion): ConfigVersion {
  return parseVersion(newest) ?? NO_VERSION;
}
