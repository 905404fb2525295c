/**
 * Runs one partition for weeks of virtual time, wired as in a broker. Hosts report every ten seconds, and the
 * process is stopped or killed at random and restarted. Every start and the end of the run check that:
 *
 * 1. The start succeeds, and replayed entries have their original outcomes.
 * 2. Each outcome (accepted, duplicate, conflict, late, over quota) matches a reference model.
 * 3. Every acknowledged report is in the retained log or in the store, with its first content.
 * 4. The log on disk and the in-memory state stay bounded.
 */
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { Block, encodeBlock, type Report, type Selection } from '@ringwatch/metrics';
import { ReportStatus } from '@ringwatch/partition';
import { VirtualTime } from '../raft-simulation/virtual-time.ts';
import { SimulatedCrash, SimulatedLogDisk } from '@ringwatch/raft-node/internal';
import { checkStarted, checkStored } from './check-partition.ts';
import { codeOfReport, REPORT_EVERY_MS } from './coded-report.ts';
import { ExpectedPartition } from './expected-partition.ts';
import { SoakStore } from './soak-store.ts';
import { ReportingHosts } from './reporting-hosts.ts';
import { LOG_BYTES_MAX, SoakedBroker, type SoakWorld } from './soaked-broker.ts';

export interface SoakOptions {
  readonly seed: number;
  readonly durationMs: number;
  /** Approximate total number of starts. */
  readonly starts: number;
}

export interface SoakResult {
  readonly counters: SoakCounters;
  /** The first violated invariant. */
  readonly violation: string | undefined;
}

/** Event counts of a run. */
export type SoakCounters = Readonly<Record<string, number>>;

const HALF_DAY_MS = 12 * 3_600_000;
const START_MS = 1_700_000_000_000;
const SETTINGS = { newHostsPerHourMax: 8, newSchemasPerHostHourMax: 3 };
const HOST_RETENTION_MS = 6 * 3_600_000;
/** A start, a stop or a query that takes longer is stuck. */
const PATIENCE_MS = 60_000;
const SYNC_MS_MAX = 4;
/** Disk writes are in flight for this long after reports arrive. */
const BUSY_MS = 15;
const KILL_RATIO = 0.6;
const KILLED_START_RATIO = 0.15;
/** Maximum number of disk operations before an injected kill. */
const OPERATIONS_MAX = 10;
/** Maximum downtime, as a fraction of the mean process lifetime. */
const DOWN_RATIO_MAX = 0.1;
/** A full log may exceed its limit by this factor, for in-flight entries and the entries that free space. */
const EXCESS_MAX = 1.25;
/** The number of reports that the hosts send in a few hours. */
const UNANSWERED_MAX = 30_000;
/** A batch must fit into one entry, whose size is bounded by the log's size. */
const BATCH_REPORTS_MAX = 500;
/** Mean number of report intervals between two events of each kind. */
const DELETE_EVERY = 1_000;
const SILENCE_EVERY = 1_500;
const OUTAGE_EVERY = 5_000;
const DELETE_AFTER_MS = 5_000;
const SILENCE_MS_MAX = 45 * 60_000;
const OUTAGE_MS_MAX = 10 * 60_000;
/** One in this many outages lasts long enough to fill the log. */
const LONG_OUTAGE_EVERY = 8;
const LONG_OUTAGE_MS_MAX = 3 * 3_600_000;
/** Mean number of starts between two events of each kind. */
const RESTLESS_EVERY = 60;
const CLOCK_SKEW_EVERY = 10;
const RESTLESS_MS_MAX = 6 * 3_600_000;
const RESTLESS_LIFE_MS = 5 * 60_000;
const MISSET_MS_MAX = 3_600_000;
const MISSET_FOR_MS_MAX = 5 * 60_000;

export async function soakReplica(options: SoakOptions): Promise<SoakResult> {
  const soak = new Soak(options);
  try {
    await soak.run();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    soak.fail(error.stack ?? error.message);
  }
  return { counters: soak.counters, violation: soak.violation };
}

/** A short soak run, with a restart every half hour, or for every third seed every five minutes. */
export function soakHalfDay({ seed }: { readonly seed: number }): Promise<SoakResult> {
  const starts = seed % 3 === 0 ? HALF_DAY_MS / RESTLESS_LIFE_MS : 24;
  return soakReplica({ seed, durationMs: HALF_DAY_MS, starts });
}

class Soak {
  violation: string | undefined;
  readonly #random: SeededRandom;
  readonly #time = new VirtualTime();
  readonly #expected = new ExpectedPartition(SETTINGS);
  readonly #hosts: ReportingHosts;
  readonly #world: SoakWorld;
  #broker: SoakedBroker | undefined;
  /** When hosts report next. */
  #nextMs = REPORT_EVERY_MS;
  #silentUntilMs = 0;
  /** Until this time, the process exits every few minutes. */
  #restlessUntilMs = 0;
  #sendingTo: SoakedBroker | undefined;
  /** Unacknowledged reports, which are resent. */
  readonly #unanswered: Report[] = [];
  readonly #tried = {
    starts: 0,
    stops: 0,
    kills: 0,
    powerLosses: 0,
    restlessTimes: 0,
    missetClocks: 0,
    outages: 0,
    refusals: 0,
    deletions: 0,
    logBytesMax: 0,
  };

  constructor(private readonly options: SoakOptions) {
    const random = new SeededRandom(options.seed);
    this.#random = random;
    this.#hosts = new ReportingHosts(START_MS, random, this.#expected);
    const schedule = (done: () => void): void => void this.#time.after(random.next() * SYNC_MS_MAX, done);
    this.#world = {
      time: this.#time,
      random,
      disk: new SimulatedLogDisk({ random, schedule }),
      store: new SoakStore(this.#time, random),
      settings: SETTINGS,
      hostRetentionMs: HOST_RETENTION_MS,
      onApplied: (applied) => this.fail(this.#expected.applied(applied)),
      onFailed: (fault) => this.fail(`the partition has stopped: ${fault.message}`),
    };
  }

  get counters(): SoakCounters {
    const { counts, deletedHosts, fingerprint } = this.#expected;
    const statuses = Object.entries(ReportStatus).map(([name, status]) => [name, counts[status] as number]);
    const { tornWrites } = this.#world.disk.counters;
    return { ...this.#tried, tornWrites, ...Object.fromEntries(statuses), deletedHosts, fingerprint };
  }

  fail(why: string | undefined): void {
    if (why !== undefined) this.violation ??= `at ${(this.#time.nowMs / 3_600_000).toFixed(4)} h: ${why}`;
  }

  async run(): Promise<void> {
    const { durationMs, starts } = this.options;
    const lifeMs = durationMs / starts;
    this.#tick();
    while (this.violation === undefined && this.#time.nowMs < durationMs) {
      const broker = await this.#start();
      // Lifetimes are exponentially distributed: many short ones and a few long ones.
      const meanMs = this.#time.nowMs < this.#restlessUntilMs ? RESTLESS_LIFE_MS : lifeMs;
      const endMs = this.#time.nowMs - Math.log(1 - this.#random.next()) * meanMs;
      await this.#pass(Math.min(endMs, durationMs));
      // Kill near a report time, because the broker is idle in between.
      if (this.#random.next() < KILL_RATIO) await this.#kill(broker, this.#nextMs);
      else await this.#stop(broker);
      await this.#pass(this.#time.nowMs + this.#random.next() * meanMs * DOWN_RATIO_MAX);
    }
    if (this.violation !== undefined) return;
    await this.#stop(await this.#start());
    this.fail(checkStored(this.#expected, this.#world.store));
  }

  async #start(): Promise<SoakedBroker> {
    let broker = new SoakedBroker(this.#world);
    while (this.#random.next() < KILLED_START_RATIO) {
      void broker.start();
      await this.#kill(broker, this.#time.nowMs);
      broker = new SoakedBroker(this.#world);
    }
    await this.#settled('the start', broker.start());
    this.#tried.starts++;
    if (this.violation === undefined) {
      const { store } = this.#world;
      this.fail(await this.#settled('a query', checkStarted(broker.replica, this.#expected, store)));
    }
    this.#broker = broker;
    if (this.#happens(RESTLESS_EVERY)) {
      this.#tried.restlessTimes++;
      this.#restlessUntilMs = this.#time.nowMs + this.#random.next() * RESTLESS_MS_MAX;
    }
    if (this.#happens(CLOCK_SKEW_EVERY)) {
      this.#tried.missetClocks++;
      broker.skewClock(
        (this.#random.next() - 0.5) * 2 * MISSET_MS_MAX,
        this.#random.next() * MISSET_FOR_MS_MAX,
      );
    }
    return broker;
  }

  async #stop(broker: SoakedBroker): Promise<void> {
    this.#tried.stops++;
    this.#broker = undefined;
    await this.#settled('the stop', broker.stop());
  }

  /** Kills the broker soon after `afterMs`, possibly during a disk operation. */
  async #kill(broker: SoakedBroker, afterMs: number): Promise<void> {
    const { disk } = this.#world;
    this.#tried.kills++;
    await this.#pass(afterMs - 1);
    if (this.#random.next() < 0.5) disk.crashAfter(randomBelow(this.#random, OPERATIONS_MAX));
    try {
      await this.#pass(afterMs + this.#random.next() * BUSY_MS);
    } catch (error) {
      if (!(error instanceof SimulatedCrash)) throw error;
    }
    this.#broker = undefined;
    broker.kill();
    if (this.#random.next() < 0.5) this.#losePower();
  }

  #losePower(): void {
    this.#tried.powerLosses++;
    this.#world.disk.crash();
  }

  /** Generates reports every ten seconds, whether or not a broker is running. */
  #tick(): void {
    this.#time.after(REPORT_EVERY_MS, () => {
      const { nowMs } = this.#time;
      this.#nextMs = nowMs + REPORT_EVERY_MS;
      this.#tick();
      if (this.#happens(SILENCE_EVERY)) this.#silentUntilMs = nowMs + this.#random.next() * SILENCE_MS_MAX;
      if (nowMs >= this.#silentUntilMs) this.#unanswered.push(...this.#hosts.reportsAt(nowMs));
      const broker = this.#broker;
      if (broker === undefined) return;
      if (this.#happens(OUTAGE_EVERY)) {
        this.#tried.outages++;
        const msMax = this.#happens(LONG_OUTAGE_EVERY) ? LONG_OUTAGE_MS_MAX : OUTAGE_MS_MAX;
        this.#world.store.failsUntilMs = nowMs + this.#random.next() * msMax;
      }
      this.#tried.logBytesMax = Math.max(this.#tried.logBytesMax, broker.logBytes);
      if (broker.logBytes > LOG_BYTES_MAX * EXCESS_MAX) this.fail(`the log has ${broker.logBytes} bytes`);
      void this.#send(broker);
      if (this.#happens(DELETE_EVERY)) this.#time.after(DELETE_AFTER_MS, () => this.#delete(broker));
    });
  }

  /** Sends all unacknowledged reports in batches. A killed broker never responds. */
  async #send(broker: SoakedBroker): Promise<void> {
    if (this.#unanswered.length > UNANSWERED_MAX)
      return this.fail(`${this.#unanswered.length} reports are unacknowledged`);
    if (this.#sendingTo === broker) return;
    this.#sendingTo = broker;
    try {
      while (this.#unanswered.length > 0 && this.#broker === broker) {
        const reports = this.#unanswered.slice(0, BATCH_REPORTS_MAX);
        const half = this.#happens(10) ? reports.length >> 1 : 0;
        const batches = [reports.slice(0, half), reports.slice(half)].filter(({ length }) => length > 0);
        const outcomes = await Promise.all(
          batches.map((batch) => broker.replica.writer.submit(selectionOf(batch))),
        );
        outcomes.forEach(({ statuses }, i) => this.#answered(batches[i] as Report[], statuses));
        this.#unanswered.splice(0, reports.length);
      }
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#tried.refusals++;
    }
    if (this.#sendingTo === broker) this.#sendingTo = undefined;
  }

  /** Checks that the status returned for each report is correct. */
  #answered(reports: readonly Report[], statuses: Uint8Array): void {
    reports.forEach((report, i) => {
      const kept = this.#expected.hosts.get(report.hostId)?.kept.get(report.timestamp);
      const isSame = kept?.code === codeOfReport(report);
      const status = statuses[i];
      const isTrue =
        status === ReportStatus.accepted || status === ReportStatus.duplicate
          ? isSame
          : status !== ReportStatus.conflict || !isSame;
      if (!isTrue)
        this.fail(`${report.hostId} got the wrong status ${status} for its report of ${report.timestamp}`);
    });
  }

  #delete(broker: SoakedBroker): void {
    if (this.#broker !== broker) return;
    broker.replica.writer.deleteHost(this.#hosts.anyHostId()).then(
      () => this.#tried.deletions++,
      (error: unknown) => {
        if (!(error instanceof Fault)) throw error;
      },
    );
  }

  #happens(every: number): boolean {
    return this.#random.next() * every < 1;
  }

  async #pass(untilMs: number): Promise<void> {
    while (this.violation === undefined && this.#time.step(untilMs)) await turn();
  }

  /** Advances time until `result` settles. */
  async #settled<T>(what: string, result: Promise<T>): Promise<T> {
    const untilMs = this.#time.nowMs + PATIENCE_MS;
    const state = { isSettled: false };
    const settle = (): boolean => (state.isSettled = true);
    result.then(settle, settle);
    for (await turn(); !state.isSettled; await turn())
      if (!this.#time.step(untilMs)) throw new Error(`${what} takes longer than ${PATIENCE_MS} ms`);
    return result;
  }
}

function selectionOf(reports: readonly Report[]): Selection {
  const block = new Block(encodeBlock(reports));
  const schemas = [...new Map(reports.map(({ schema }) => [schema.hash, schema])).values()];
  const records: number[] = [];
  for (let at = block.start; at < block.end; at = block.next(at)) records.push(at);
  return { block, schemas, records };
}

/** Lets pending promises settle within the current virtual instant. The tick runs after all microtasks. */
function turn(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}
