/**
 * Checks the windows that are not sealed yet, at the start, every hour, and after a read has found corrupt
 * data. Corrupt data is replaced by a lost block: queries report its range as a gap, and the repair of blocks
 * restores it from another replica.
 *
 * Tested by window-scrubber.spec.ts.
 */
import { createLostBlock, type RangeSeconds, type Resolution } from '@ringwatch/history-blocks';
import { TimeSlices, wallMsOf } from '@ringwatch/kernel';
import { KeyCheck, KEYED_TABLES, type KeyedTable, type StoreParts } from '@ringwatch/metrics-store';
import { ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import type { EmbeddedWindows, WindowKey } from '../embedded-windows.ts';
import type { JobContext } from './sealer.ts';

const CHECK_EVERY_MS = 3_600_000;
/** Reads may keep finding corrupt data, so checks on suspicion are this many times their duration apart. */
const SUSPECT_SPACING = 20;
/** The keys of a larger store, which is still being converted, are checked only in the background. */
const STARTUP_BYTES_MAX = 4 * 2 ** 30;

export class WindowScrubber {
  #checkedMs = -Infinity;
  #tookMs = 0;
  #isSuspect = false;

  /** @param retentionMs returns the retention of a host's history. */
  constructor(
    private readonly context: Omit<JobContext, 'run'>,
    private readonly parts: StoreParts,
    private readonly windows: EmbeddedWindows,
    private readonly retentionMs: (hostId: string) => number,
  ) {}

  suspect(): void {
    this.#isSuspect = true;
  }

  /** Call it before the first read, because the head would keep a result that lacks a window. */
  async scrubAtStart(): Promise<void> {
    const { clock, chunks, pages } = this.parts.tables;
    if (chunks.checkedSerial === Infinity || chunks.bytes + pages.bytes > STARTUP_BYTES_MAX) return;
    for (const name of KEYED_TABLES) await this.#checkKeys(name, async () => undefined);
    this.#checkedMs = clock.monotonicMs();
  }

  /** Call it before sealing, which would store the value of a corrupt key under another host. */
  async scrub(unsettled: RangeSeconds, signal: AbortSignal): Promise<void> {
    const { clock, chunks, transactions } = this.parts.tables;
    if (chunks.checkedSerial === Infinity) await transactions.run(() => chunks.requireChecksums());
    const begunMs = clock.monotonicMs();
    const spacingMs = this.#isSuspect ? SUSPECT_SPACING * this.#tookMs : CHECK_EVERY_MS;
    if (begunMs - this.#checkedMs < spacingMs) return;
    const checksValues = this.#isSuspect;
    this.#isSuspect = false;
    const slices = new TimeSlices(clock);
    const pause = (): Promise<void> => {
      signal.throwIfAborted();
      return slices.pause();
    };
    for (const name of KEYED_TABLES) await this.#checkKeys(name, pause);
    // The sealer verifies the values of all other windows.
    if (checksValues) await this.#checkValues(unsettled, pause);
    this.#checkedMs = clock.monotonicMs();
    this.#tookMs = this.#checkedMs - begunMs;
  }

  /** Removes the corrupt values of a window, after recording their loss. */
  async quarantine(key: WindowKey, problem: string): Promise<void> {
    const { hostId, kind, start } = key;
    const resolution = kind === 'chunks' || kind === 'pages' ? 'raw' : 'hourly';
    const range = { start, end: start + this.windows.secondsOf(resolution) };
    const detail = `the history of ${hostId} in the window at ${start} cannot be read: ${problem}`;
    // The raw blocks of that day get rollups of their own.
    const { oldestRaw } = this.parts.retention;
    if (resolution === 'hourly' && start >= oldestRaw) this.context.onCorrupt(detail);
    else await this.#recordLoss([hostId], resolution, range, detail);
    await this.windows.removeCorrupt(key);
  }

  async #checkKeys(name: KeyedTable, pause: () => Promise<void>): Promise<void> {
    const { database, tables } = this.parts;
    const check = new KeyCheck(database, tables, name);
    const findings = await check.run(pause);
    if (findings.lost === undefined && !findings.hasCorruptHosts) return;
    const detail = `the table ${name} of the embedded store in ${database.folder} had a corrupt key or index`;
    if (findings.lost === undefined) this.context.onCorrupt(`${detail}, which was built again`);
    else {
      const hostIds = [...tables.inMemory.ids(), ...this.windows.importingHosts()];
      const resolution = name === 'rollup-pages' ? 'hourly' : 'raw';
      await this.#recordLoss(hostIds, resolution, findings.lost, detail);
    }
    await check.repair(findings);
  }

  async #checkValues(range: RangeSeconds, pause: () => Promise<void>): Promise<void> {
    let listing = await this.windows.list('raw', range, Infinity);
    while (listing !== undefined) {
      for (const key of listing.keys) {
        if (this.windows.hasCorruptValue(key)) await this.quarantine(key, 'a checksum does not match');
        await pause();
      }
      listing = await this.windows.list('raw', { ...range, start: listing.end }, Infinity);
    }
  }

  /** Adds a lost block to the partitions of the hosts. The retention and the clock close an open range. */
  async #recordLoss(
    hostIds: readonly string[],
    resolution: Resolution,
    { start, end }: RangeSeconds,
    detail: string,
  ): Promise<void> {
    const { history, onCorrupt } = this.context;
    const nowMs = history.clock.nowMs();
    const retentionsMs = new Map<number, number>();
    for (const hostId of hostIds) {
      const partition = history.partitionOf(hostId);
      const retentionMs = resolution === 'raw' ? this.retentionMs(hostId) : ROLLUP_RETENTION_MS;
      retentionsMs.set(partition, Math.max(retentionMs, retentionsMs.get(partition) ?? 0));
    }
    onCorrupt(detail);
    for (const [partition, retentionMs] of retentionsMs) {
      const startMs = Math.floor(start > 0 ? start * 1_000 : Math.max(0, nowMs - retentionMs));
      const endMs = Math.ceil(Number.isFinite(end) ? end * 1_000 : wallMsOf(history.clock));
      const lifetimeSeconds = Math.ceil(retentionMs / 1_000);
      const block = createLostBlock({ partition, resolution, startMs, endMs, lifetimeSeconds }, detail);
      await history.commit(partition, { kind: 'add', blocks: [block] });
    }
  }
}
