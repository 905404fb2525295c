/** Test fixture: a leading replica over a log that commits immediately, in virtual time. */
import { FakeClock, MemoryLogger, SeededRandom, settle } from '@ringwatch/kernel/fake';
import { Block, encodeBlock, type Report } from '@ringwatch/metrics';
import { PartitionState } from '@ringwatch/partition';
import { FakeTarget } from './fake-target.ts';
import { EntryCache } from './log/entry-cache.ts';
import { MemoryLog } from './log/memory-log.ts';
import type { FeedEvent } from './read/feed.ts';
import type { ReplicaOptions } from './replica-options.ts';
import { PartitionReplica } from './replica.ts';

const SETTINGS = { newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 100 };
const RETAINED_MS = 60_000;
const SHARE_BYTES = 1_000_000;

export class PartitionBench {
  readonly clock = new FakeClock();
  readonly log = new MemoryLog();
  readonly target = new FakeTarget();
  readonly replica: PartitionReplica;
  shareBytes = SHARE_BYTES;
  #stopTicks = (): void => undefined;

  constructor(options: Partial<ReplicaOptions> = {}) {
    const { log, target } = this;
    this.replica = new PartitionReplica({
      clock: this.clock,
      random: new SeededRandom(1),
      logger: new MemoryLogger(),
      state: new PartitionState(SETTINGS),
      log,
      target,
      cache: new EntryCache(),
      defer: (run) => void this.clock.after(0, run),
      settings: () => SETTINGS,
      retainedMs: RETAINED_MS,
      ...options,
    });
    log.replica = this.replica;
    this.replica.start();
    this.replica.lead();
    this.#tick();
  }

  #tick(): void {
    this.#stopTicks = this.clock.after(1_000, () => {
      void this.replica.maintain(this.shareBytes);
      this.#tick();
    });
  }

  /** The fake wall-clock time in seconds. */
  get now(): number {
    return this.clock.nowMs() / 1_000;
  }

  /** Submits reports as the broker's ingest path does. */
  send(...reports: Report[]): Promise<{ readonly statuses: Uint8Array }> {
    const block = new Block(encodeBlock(reports));
    const records: number[] = [];
    for (let at = block.start; at < block.end; at = block.next(at)) records.push(at);
    const schemas = [...new Map(reports.map((one) => [one.schema.hash, one.schema])).values()];
    return this.replica.writer.submit({ block, schemas, records });
  }

  async submit(...reports: Report[]): Promise<number[]> {
    const submitted = this.send(...reports);
    await this.clock.advance(2);
    return [...(await submitted).statuses];
  }

  /** Collects feed events until there are `count` of them or the feed goes idle. */
  async collect(fromIndex: number, count: number, logId = 'memory'): Promise<FeedEvent[]> {
    const abort = new AbortController();
    const events: FeedEvent[] = [];
    const reading = (async () => {
      for await (const event of this.replica.reader.feed.read({ logId, fromIndex }, abort.signal)) {
        if (event.kind !== 'idle') events.push(event);
        if (events.length >= count) abort.abort();
      }
    })();
    await settle();
    await this.clock.advance(2_000);
    abort.abort();
    await reading;
    return events;
  }

  /** Index of the last entry that carries reports. */
  get reportsIndex(): number {
    return this.replica.state.appliedIndex;
  }

  async close(): Promise<void> {
    this.#stopTicks();
    this.target.isFailing = false;
    const stopped = this.replica.stop(0);
    await this.clock.advance(5_000);
    await stopped;
  }
}
