/** Takes a seeded history through its ages, and compares the results of each age with the plain model. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { BrokerReader } from '../../ageing/broker-reader.ts';
import { DAY_MS, HOUR_MS, type RangeMs } from '../../ageing/fleet-model.ts';
import type { LeapingClock } from '../../ageing/leaping-clock.ts';
import { until } from '../../until.ts';
import type { BackupSystemOptions } from '../backup-system.ts';
import { FIRST, SECOND, type Arrival, type HostEvent } from './history.ts';
import { createClock, HistorySystem } from './history-system.ts';
import { createKnownHosts, KNOWN_ANSWERS, type KnownAnswer } from './known-answers.ts';
import { PlainModel } from './plain-model.ts';
import {
  listCoarseAfterExpiry,
  listExactAfterExpiry,
  listRequestsAcross,
  listRequestsWithin,
  toInstantQuery,
  type AgedRequest,
} from './requests.ts';
import {
  askModel,
  compareExactly,
  compareWithinAnHour,
  findDifference,
  parseResult,
  type Comparison,
  type Result,
} from './results.ts';
import { createSeededHosts } from './seeded-hosts.ts';

/** The fields of `explain` that tell the ages apart. */
const TIERS = ['headSamples', 'logReports', 'rawReports', 'chunks', 'blocks', 'rollupMinutes', 'rollupHours'];
const DIFFERENCES_SHOWN = 8;
/** The store maintains its blocks at this interval. */
const MAINTENANCE_MS = 10_000;
const SEALED_MS = SECOND.endMs + 5 * HOUR_MS;
const SECOND_HOURS: RangeMs = {
  startMs: Math.floor(SECOND.startMs / HOUR_MS) * HOUR_MS,
  endMs: Math.ceil(SECOND.endMs / HOUR_MS) * HOUR_MS,
};
const EXPIRED_MS = SECOND.endMs + 20 * DAY_MS;

export interface TrialOptions extends Pick<BackupSystemOptions, 'store' | 'main'> {
  readonly seed: number;
}

interface Check {
  readonly request: AgedRequest;
  readonly expected: Result;
  readonly compare: Comparison;
}

/** The checks whose tiers are known, and those that reach into earlier history. */
interface Checks {
  readonly recent: readonly Check[];
  readonly earlier: readonly Check[];
}

export class AgesTrial {
  /** The ages whose results have equalled those of the model. */
  readonly passedAges = new Set<string>();
  readonly #options: TrialOptions;
  readonly #events: readonly HostEvent[];
  readonly #requests: ReadonlyMap<RangeMs, readonly AgedRequest[]>;
  readonly #clock: LeapingClock;
  readonly #source: HistorySystem;
  #checks: Checks = { recent: [], earlier: [] };

  private constructor(options: TrialOptions, clock: LeapingClock, source: HistorySystem) {
    this.#clock = clock;
    this.#options = options;
    this.#source = source;
    this.#events = [...createKnownHosts(), ...createSeededHosts(options.seed)];
    const model = new PlainModel(this.#events, SECOND.endMs);
    const random = new SeededRandom(options.seed);
    this.#requests = new Map([FIRST, SECOND].map((one) => [one, listRequestsWithin(one, model, random)]));
  }

  static async start(options: TrialOptions): Promise<AgesTrial> {
    const clock = createClock(FIRST.endMs);
    return new AgesTrial(options, clock, await HistorySystem.start({ ...options, partitions: 2 }));
  }

  /** Sends both episodes, and checks the head, the windows and a restart. */
  async checkRecentAges(): Promise<void> {
    const source = this.#source;
    await source.backfill(this.#events.filter(({ timeMs }) => timeMs < FIRST.startMs));
    for (const episode of [FIRST, SECOND]) {
      if (episode === SECOND) await this.#clock.leapTo(SECOND.endMs);
      await this.#send(episode, 'in time');
      await this.#checkAge('head', ['headSamples']);
      await this.#send(episode, 'logged');
      await this.#check('cached, with late reports', source, this.#checks.recent, { isCached: true });
      await this.#checkAge('head, with late reports', ['headSamples']);
    }
    await source.restart({ hasHead: false });
    await source.awaitEmptyLog(this.#clock);
    await this.#checkAge('windows', ['chunks']);
    await this.#send(SECOND, 'flushed');
    await this.#checkAge('windows, with late reports');
    await source.restart({ hasHead: true });
    await this.#checkAge('head, after a restart', ['headSamples']);
  }

  /** A short trial: sends the whole history, and checks only the windows. */
  async checkWindows(): Promise<void> {
    const source = this.#source;
    await this.#clock.leapTo(SECOND.endMs);
    await source.backfill(this.#events.filter(({ timeMs }) => timeMs < SECOND.startMs));
    await this.#send(SECOND, 'in time');
    await source.restart({ hasHead: false });
    await source.awaitEmptyLog(this.#clock);
    await this.#checkAge('windows', ['chunks']);
  }

  /** Continues {@link checkRecentAges} with blocks, a restored backup and expired history. */
  async checkOldAges(): Promise<void> {
    const source = this.#source;
    const hasBlocks = this.#options.store === 'embedded';
    const maintain = () => this.#clock.leapTo(this.#clock.nowMs() + MAINTENANCE_MS);
    await this.#clock.leapTo(SEALED_MS);
    await source.awaitEmptyLog(this.#clock);
    if (hasBlocks) {
      await this.#checkAge('blocks with minute rollups', ['blocks', 'rollupMinutes'], maintain);
      await this.#checkAge('blocks without minute rollups', ['blocks'], () => source.emptyMinuteBlocks());
    } else await this.#checkAge('old windows', ['chunks']);
    await this.#send(SECOND, 'sealed');
    await this.#checkAge('old history, with late reports');
    await this.#checkRestored();
    await source.awaitEmptyLog(this.#clock);
    if (hasBlocks) await this.#checkAge('blocks, with late reports', ['blocks', 'rollupMinutes'], maintain);
    else await source.awaitSummaries(SECOND_HOURS);
    await this.#clock.leapTo(EXPIRED_MS);
    await this.#checkExpired();
  }

  async #send(episode: RangeMs, arrival: Arrival): Promise<void> {
    const isDue = (event: HostEvent): boolean =>
      event.arrival === arrival && episode.startMs <= event.timeMs && event.timeMs <= episode.endMs;
    await this.#source.send(this.#events.filter(isDue));
    const model = new PlainModel(this.#source.received, episode.endMs);
    const recent = await toChecks(model, this.#requestsOf(episode));
    if (episode === FIRST) {
      this.#checks = { recent, earlier: [] };
      return;
    }
    const earlier = await toChecks(model, [...this.#requestsOf(FIRST), ...listRequestsAcross()]);
    for (const answer of KNOWN_ANSWERS) (answer.isRecent ? recent : earlier).push(toKnownCheck(answer));
    this.#checks = { recent, earlier };
  }

  #requestsOf(episode: RangeMs): readonly AgedRequest[] {
    return this.#requests.get(episode) as AgedRequest[];
  }

  /**
   * Repeats the checks of the latest episode until exactly the `tiers` serve its queries, because a broker
   * loads its head and seals its windows in the background. Every attempt must give the right results.
   */
  async #checkAge(age: string, tiers?: readonly string[], prepare?: () => unknown): Promise<void> {
    const { recent, earlier } = this.#checks;
    await this.#checkUntilServed(age, this.#source, recent, { tiers, prepare });
    await this.#check(age, this.#source, earlier);
    // The next late reports must invalidate these cached results.
    if (age === 'head') await this.#check(age, this.#source, recent, { isCached: true });
  }

  async #checkUntilServed(
    age: string,
    system: HistorySystem,
    checks: readonly Check[],
    { tiers, prepare }: { tiers?: readonly string[] | undefined; prepare?: (() => unknown) | undefined },
  ): Promise<void> {
    let served: readonly string[] = [];
    const isServed = async (): Promise<boolean> => {
      await prepare?.();
      served = await this.#check(age, system, checks);
      return tiers === undefined || served.join() === tiers.join();
    };
    await until(`the age "${age}"`, isServed, { intervalMs: 500 }).catch((error: unknown) => {
      if (error instanceof DifferenceError) throw error;
      throw new Error(`expected the tiers ${tiers?.join()}, last read ${served.join()}`, { cause: error });
    });
  }

  async #checkRestored(): Promise<void> {
    using backup = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-ages-'));
    const [target] = await Promise.all([
      HistorySystem.start({ ...this.#options, store: 'embedded', partitions: 3 }),
      this.#source.system.run('store', 'backup', '--incremental', backup.path),
    ]);
    await target.system.run('store', 'restore', backup.path);
    await this.#check('restored', target, [...this.#checks.recent, ...this.#checks.earlier]);
    await target.system.destroy();
  }

  async #checkExpired(): Promise<void> {
    const model = new PlainModel(this.#source.received, EXPIRED_MS - 19 * DAY_MS);
    const all = [...this.#requestsOf(FIRST), ...this.#requestsOf(SECOND), ...listRequestsAcross()];
    const checks = [
      ...(await toChecks(model, listExactAfterExpiry(all))),
      ...(await toChecks(model, listCoarseAfterExpiry(), compareWithinAnHour)),
      ...KNOWN_ANSWERS.filter(({ outlivesSamples }) => outlivesSamples).map(toKnownCheck),
    ];
    // The clock of Redis does not leap, so it still has the chunks.
    const tiers = [this.#options.store === 'embedded' ? 'blocks' : 'chunks', 'rollupHours'];
    await this.#checkUntilServed('expired', this.#source, checks, { tiers });
  }

  /** @returns the tiers that have served the queries. @throws {DifferenceError} */
  async #check(
    age: string,
    { system }: HistorySystem,
    checks: readonly Check[],
    { isCached = false } = {},
  ): Promise<string[]> {
    const served = new Set<string>();
    const differences: string[] = [];
    await BrokerReader.with(system.first, async (reader) => {
      for (const { request, expected, compare } of checks) {
        const { data, explanation } = await reader.query({ ...request, noCache: !isCached });
        const difference = findDifference(parseResult(request, data), expected, compare);
        if (difference !== undefined) differences.push(`${describeRequest(request)}: ${difference}`);
        if (!('expression' in request)) continue;
        for (const [tier, count] of Object.entries(explanation.tiers)) if (count > 0) served.add(tier);
      }
    });
    if (differences.length > 0) throw new DifferenceError(this.#options.seed, age, differences);
    this.passedAges.add(age);
    return TIERS.filter((tier) => served.has(tier));
  }
}

export class DifferenceError extends Error {
  constructor(seed: number, age: string, differences: readonly string[]) {
    const shown = differences.slice(0, DIFFERENCES_SHOWN).join('\n');
    super(`seed ${seed}, age "${age}": ${differences.length} results differ from the model:\n${shown}`);
  }
}

function toChecks(
  model: PlainModel,
  requests: readonly AgedRequest[],
  compare: Comparison = compareExactly,
): Promise<Check[]> {
  return Array.fromAsync(requests, async (request) => ({
    request,
    expected: await askModel(model, request),
    compare,
  }));
}

function toKnownCheck({ expression, timeMs, values }: KnownAnswer): Check {
  const expected: Result = new Map(Object.entries(values).map(([key, value]) => [key, [[timeMs, value]]]));
  return { request: toInstantQuery(expression, timeMs), expected, compare: compareExactly };
}

function describeRequest(request: AgedRequest): string {
  const until = `until ${new Date(request.endMs).toISOString()}`;
  if ('selectors' in request) return `${request.kind} ${request.name} ${request.selectors[0]} ${until}`;
  return `${request.expression} with step ${request.stepMs} ms ${until}`;
}
