/**
 * Takes two replicas from their local stores to a shared store, among random writes, deletions, elections,
 * restarts and outages. Every complete read must return the first value of each timestamp.
 */
import { Fault, randomBelow, silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { Block, encodeBlock, toPlain } from '@ringwatch/metrics';
import {
  controlEntry,
  Mask,
  PartitionState,
  SnapshotReader,
  writeSnapshot,
  type PartitionSettings,
} from '@ringwatch/partition';
import { HostSamples, MemoryPages, readPage, type SampleSeries } from '@ringwatch/samples';
import { loadReport, MemoryTarget } from '../fake.ts';
import { EntryCache } from '../log/entry-cache.ts';
import type { FlushMark } from '../ports.ts';
import { PartitionReplica } from '../replica.ts';
import type { Target } from '../target.ts';

const HOSTS = ['a', 'b'];
const SLOTS = 30;
const STEPS_PER_PHASE = 70;
const PACKED = 'main/packed';
const QUOTAS = { newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 100 };
const retentionMs = (): number => 86_400_000;

class ModelStore {
  readonly reports = new MemoryTarget();
  readonly pages: MemoryPages;
  #mark: FlushMark | undefined;

  constructor(private readonly clock: FakeClock) {
    this.pages = new MemoryPages(clock);
  }

  get shared(): Target {
    const { reports, pages } = this;
    return {
      id: reports.id,
      scope: 'shared',
      writeBytes: 1e6,
      gatherMs: 0,
      turn: (work) => work(),
      identity: () => reports.identity(),
      write: (written) => reports.write(written),
      point: (...request) => reports.point(...request),
      range: (hostId, start, end, limit) => reports.range(hostId, start, end, limit),
      sealedUntil: () => -Infinity,
      readWatermark: async () => undefined,
      keepWatermark: () => true,
      viewBlocks: () => undefined,
      packed: undefined,
      summaries: undefined,
      sampleRollups: undefined,
      retentionMs,
      trailMs: 1_000,
      samples: {
        write: (hosts) => pages.writeSamples(hosts, { retentionMs }),
        pages: (...request) => pages.pages(...request),
      },
      async forget(hostIds) {
        await reports.forget(hostIds);
        pages.forget(hostIds);
      },
      async deleteSeries(tombstones) {
        await reports.identity();
        const kept = reports.written.filter(
          ({ hostId, timestamp }) => !Mask.of(tombstones, hostId, 'reported')?.deletesReport(timestamp),
        );
        reports.written.splice(0, Infinity, ...kept);
      },
    };
  }

  /** It writes in batches, so the mirror may be ahead of it. */
  get local(): Target {
    return {
      ...this.shared,
      id: 'local',
      scope: 'local',
      gatherMs: 4_000,
      recall: async () => this.#mark,
      remember: (_, mark) => void (this.#mark = mark),
    };
  }

  async readSeries(hostId: string): Promise<SampleSeries[]> {
    const { pages } = await this.pages.pages(hostId, { start: 0, end: Infinity });
    return pages.flatMap((page) => readPage(page, undefined, this.clock.nowMs()));
  }
}

interface Broker {
  readonly store: ModelStore;
  replica: PartitionReplica;
  /** As this broker knows it. */
  phase: 'embedded' | 'both' | 'moved';
}

export class SwitchModel {
  readonly #clock = new FakeClock();
  readonly #start = Math.floor(this.#clock.nowMs() / 1_000) - SLOTS;
  readonly #log: Buffer[] = [];
  readonly #raw = new ModelStore(this.#clock);
  readonly #packed = new ModelStore(this.#clock);
  /** The expected values, by `host time`. */
  readonly #reports = new Map<string, number>();
  readonly #samples = new Map<string, number>();
  readonly #random: SeededRandom;
  readonly #brokers: Broker[];
  #leader: Broker;
  #nextValue = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#brokers = [0, 1].map(() => ({ store: new ModelStore(this.#clock), phase: 'embedded' }) as Broker);
    for (const broker of this.#brokers) this.#open(broker, new PartitionState(QUOTAS));
    this.#leader = this.#brokers[0] as Broker;
    this.#leader.replica.lead();
  }

  /** @returns the number of reports that only the copy has brought. @throws at the first violation. */
  async run(): Promise<number> {
    await this.#pass(1);
    await this.#runSteps();
    // The other broker learns of the switch late.
    this.#leader.phase = 'both';
    await this.#pass(1);
    await this.#runSteps();
    for (const broker of this.#brokers) broker.phase = 'both';
    await this.#settle();
    const copied = await this.#copy();
    await this.#runSteps(10);
    for (const broker of this.#brokers) {
      broker.phase = 'moved';
      await this.#finish(broker.replica.cutOver(this.#sharedOf));
      broker.store.reports.isFailing = true;
      await this.#settle();
      await this.#runSteps(20);
    }
    await this.#settle();
    for (const { replica } of this.#brokers) await this.#finish(replica.stop(0));
    return copied;
  }

  readonly #sharedOf = (tier: string): Target => (tier === PACKED ? this.#packed : this.#raw).shared;

  #open(broker: Broker, state: PartitionState): void {
    const read = async (from: number) =>
      this.#log.slice(from - 1).map((data, i) => ({ index: from + i, data }));
    const propose = async (entry: Buffer): Promise<number> => {
      if (this.#leader.replica !== replica) throw new Fault('unavailable', 'another broker leads');
      return this.#append(Buffer.from(entry));
    };
    const replica: PartitionReplica = new PartitionReplica(
      {
        clock: this.#clock,
        random: this.#random,
        logger: silentLogger,
        state,
        log: { logId: 'log', propose, read, hold: () => undefined },
        target: broker.phase === 'moved' ? this.#sharedOf('main') : broker.store.local,
        otherTarget: this.#sharedOf,
        cache: new EntryCache(),
        defer: (run) => void this.#clock.after(0, run),
        settings: () => settingsIn(broker.phase),
        retainedMs: 8_000,
      },
      { mirrorOf: this.#sharedOf, beforeStart: () => undefined },
    );
    broker.replica = replica;
    for (const [i, entry] of this.#log.entries()) if (i >= state.appliedIndex) replica.apply(i + 1, entry);
    replica.start();
  }

  #append(entry: Buffer): number {
    const index = this.#log.push(entry);
    for (const { replica } of this.#brokers) replica.apply(index, entry);
    return index;
  }

  async #runSteps(count = STEPS_PER_PHASE): Promise<void> {
    for (let step = 0; step < count; step++) {
      const choice = this.#random.next();
      const hostId = HOSTS[randomBelow(this.#random, HOSTS.length)] as string;
      const time = this.#start + randomBelow(this.#random, SLOTS);
      if (choice < 0.6) await this.#write(hostId, time);
      else if (choice < 0.66) await this.#deleteReports(hostId, time);
      else if (choice < 0.7) await this.#recreateHost('b');
      else if (choice < 0.75) await this.#elect();
      else if (choice < 0.78) await this.#restartFollower();
      else if (choice < 0.85) this.#packed.reports.isFailing = !this.#packed.reports.isFailing;
      else await this.#pass(randomBelow(this.#random, 20));
      const { state } = this.#leader.replica;
      if (state.storeSwitch !== undefined && !state.routes.isRouted(PACKED))
        throw new Error('the routes have lost the packed tier');
      await this.#checkReports(false);
    }
  }

  async #write(hostId: string, time: number): Promise<void> {
    const { writer } = this.#leader.replica;
    const value = this.#nextValue++;
    const report = loadReport(hostId, time, value);
    const block = new Block(encodeBlock([report]));
    const samples = new HostSamples(hostId);
    samples.add('imported', time * 1_000, value);
    await this.#finish(writer.submit({ block, schemas: [report.schema], records: [block.start] }));
    const { refusals } = await this.#finish(writer.submitSamples({ hosts: [samples], metadata: [] }));
    if (refusals.length > 0) throw new Error('a sample was refused');
    for (const expected of [this.#reports, this.#samples])
      if (!expected.has(`${hostId} ${time}`)) expected.set(`${hostId} ${time}`, value);
  }

  async #deleteReports(hostId: string, start: number): Promise<void> {
    const end = start + 2;
    const series = [{ hostIds: [hostId], origin: 'reported' }] as const;
    const request = { id: String(this.#log.length), by: '', description: '', series };
    await this.#leader.replica.writer.deleteSeries({
      ...request,
      startMs: start * 1_000,
      endMs: end * 1_000,
    });
    for (let time = start; time <= end; time++) this.#reports.delete(`${hostId} ${time}`);
  }

  /** Deletes a host, and at once sends a new value for its first timestamp. */
  async #recreateHost(hostId: string): Promise<void> {
    this.#append(controlEntry('forget', { hostIds: [hostId] }, this.#clock.nowMs()));
    for (const expected of [this.#reports, this.#samples])
      for (const key of expected.keys()) if (key.startsWith(hostId)) expected.delete(key);
    await this.#write(hostId, this.#start);
  }

  get #follower(): Broker {
    return this.#brokers.find((broker) => broker !== this.#leader) as Broker;
  }

  async #elect(): Promise<void> {
    await this.#finish(this.#leader.replica.follow());
    this.#leader = this.#follower;
    this.#leader.replica.lead();
    await this.#clock.advance(1);
  }

  async #restartFollower(): Promise<void> {
    const broker = this.#follower;
    await this.#finish(broker.replica.stop(1_000));
    const { state } = broker.replica;
    const reader = new SnapshotReader();
    for (const part of writeSnapshot(state)) reader.push(part);
    if (reader.end().storeSwitch?.index !== state.storeSwitch?.index)
      throw new Error('the snapshot lacks the switch');
    this.#open(broker, new PartitionState(QUOTAS));
    await this.#clock.advance(1);
  }

  async #finish<T>(work: Promise<T>): Promise<T> {
    const progress = { isDone: false };
    void Promise.allSettled([work]).then(() => (progress.isDone = true));
    while (!progress.isDone) await this.#clock.advance(20);
    return work;
  }

  async #pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      for (const { replica } of this.#brokers) await replica.maintain(1e9);
      await this.#clock.advance(1_000);
    }
  }

  /** Ends the outage, and checks the stores once the log has been trimmed. */
  async #settle(): Promise<void> {
    this.#packed.reports.isFailing = false;
    await this.#pass(40);
    const { state } = this.#leader.replica;
    if (this.#log.length - state.firstIndex > 30) throw new Error('the log is not trimmed');
    await this.#checkReports(true);
    for (const { phase, store } of this.#brokers) {
      const found = new Map<string, number>();
      for (const hostId of HOSTS)
        for (const { timestamps, values } of await (phase === 'moved' ? this.#packed : store).readSeries(
          hostId,
        ))
          for (const [row, timeMs] of timestamps.entries())
            found.set(`${hostId} ${timeMs / 1_000}`, values[row] as number);
      compare('sample', found, this.#samples);
    }
  }

  /** Stands in for `store move`. */
  async #copy(): Promise<number> {
    const { store } = this.#leader;
    for (const hostId of HOSTS)
      for (const one of await store.readSeries(hostId))
        await this.#packed.pages.writeSamples([{ hostId, series: [one] }], { retentionMs });
    const outcomes = await this.#packed.reports.write(store.reports.written);
    return outcomes.filter((outcome) => outcome === 'written').length;
  }

  /** Until its cut-over, a broker must not notice an outage of the shared store. */
  async #checkReports(isSettled: boolean): Promise<void> {
    for (const { replica, phase } of this.#brokers) {
      const reads = await Promise.all(
        HOSTS.map((hostId) => replica.reader.query.range(hostId, 0, Infinity, SLOTS)),
      );
      const [gap] = reads.flatMap(({ missing }) => missing);
      if (gap !== undefined && phase === 'moved' && !isSettled) continue;
      if (gap !== undefined) throw new Error(`a read has a gap: ${gap.why}`);
      const reports = reads.flatMap((read) => read.reports.map(toPlain));
      const found = reports.map(
        ({ hostId, timestamp, metrics }) => [`${hostId} ${timestamp}`, metrics['load1']] as const,
      );
      compare('report', new Map(found), this.#reports);
    }
  }
}

function settingsIn(phase: Broker['phase']): PartitionSettings {
  if (phase === 'embedded') return QUOTAS;
  const routing = { routes: [], historyMs: retentionMs(), layout: 'raw+packed' } as const;
  return { ...QUOTAS, storage: { ...routing, ...(phase === 'both' && { switchesTo: 'memory' }) } };
}

function compare(
  kind: string,
  found: ReadonlyMap<string, unknown>,
  expected: ReadonlyMap<string, number>,
): void {
  for (const key of new Set([...found.keys(), ...expected.keys()])) {
    if (!found.has(key)) throw new Error(`a ${kind} is missing: ${key}`);
    if (!expected.has(key)) throw new Error(`a ${kind} is revived: ${key}`);
    if (found.get(key) !== expected.get(key)) throw new Error(`a ${kind} is overwritten: ${key}`);
  }
}
