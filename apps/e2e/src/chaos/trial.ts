/**
 * One scenario on one kind of store: a broker that keeps its data directory across restarts, and the reports
 * that it acknowledged.
 *
 * 1. Acknowledged reports are read back over REST through a gateway and, with Redis, also with redis-cli.
 * 2. Each load begins with settled history, which must end up in history blocks.
 * 3. `end` stops every process and removes every mount that the trial created.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { randomBelow, type Random } from '@ringwatch/kernel';
import { ChildApp, stopAll } from '@ringwatch/testing';
import type { Missing, Server, ServerGroup } from '../../../../tools/services/index.mjs';
import { ReportHistory, type Found, type Load } from '../durability/report-history.ts';
import { keysOf, type ReportKey } from '../durability/report-source.ts';
import { certificateFlags } from '../certified.ts';
import { appMain } from '../system.ts';
import { SettledHistory } from './settled-history.ts';
import { checkRedis } from './stored-in-redis.ts';
import { startTrialRedis } from './trial-servers.ts';

const SHORT = 1 / 10;
/** Minimum number of acknowledged reports per trial. */
const ENOUGH = 20_000;
/** A load counts as started after this many acknowledged reports. */
const BEGUN = 500;
/** Default reports per second. Redis sustains this rate on a small machine. */
const PER_SECOND = 4_000;
/** The default and maximum rate of a short trial, which shares the machine with other tests. */
const SHORT_PER_SECOND = 500;
const SHORT_PER_SECOND_MAX = 2_000;
/** Older reports are not checked, because a store retains raw reports for 15 min. */
const LIFETIME_MS = 13 * 60_000;
/** Number of sampled reports to check in Redis, in addition to those of each load's last second. */
const SAMPLE = 2_000;
const FLUSHED_WITHIN_MS = 180_000;
const POLL_MS = 250;
/** Trials use short windows, because the packed tier is complete only when a window ends. */
export const WINDOW_SECONDS = 5;
/** The interval at which the flusher checks the store's identity, plus a margin. */
const SETTLED_MS = 3_000;
const LAST_SECOND_MS = 1_000;

export type StoreKind = 'embedded' | 'redis';

export interface TrialOptions {
  readonly store: StoreKind;
  /** True if the scenario starts its own Redis servers. */
  readonly startsRedis?: boolean | undefined;
  /** Scales down durations and report counts for a quick run. */
  readonly isShort: boolean;
  readonly random: Random;
  readonly say: (line: string) => void;
}

export interface Life {
  /** A command to run the broker under. */
  readonly under?: readonly string[];
}

export class Trial {
  readonly history = new ReportHistory();
  readonly settled: SettledHistory;
  readonly folder = mkdtempSync(join(tmpdir(), 'ringwatch-chaos-'));
  readonly dataDir = join(this.folder, 'broker');
  readonly store: StoreKind;
  readonly isShort: boolean;
  readonly random: Random;
  readonly say: (line: string) => void;
  redis: Server | undefined;
  /** Additional Redis servers that hold the reports of some hosts. */
  readonly otherRedis: Server[] = [];
  /** More flags for the broker. */
  flags: readonly string[] = [];
  readonly #cleanups: (() => void)[] = [];
  /** The last acknowledgement of each load: Unix milliseconds. */
  readonly #lastAtMs: number[] = [];

  private constructor({ store, random, say, isShort }: TrialOptions) {
    this.store = store;
    this.settled = new SettledHistory(store);
    this.isShort = isShort;
    this.random = random;
    this.say = say;
  }

  /** @throws if redis-server is needed but unavailable. */
  static async begin(options: TrialOptions): Promise<Trial> {
    process.env['RINGWATCH_HISTORY_WINDOW_SECONDS'] = String(WINDOW_SECONDS);
    const trial = new Trial(options);
    if (options.store === 'redis' && !options.startsRedis) await trial.startRedis();
    return trial;
  }

  /** Gives the trial's processes `variables`, instead of the settings of the other scenarios. */
  useDefaults(variables: Readonly<Record<string, string>> = {}): void {
    const before = process.env;
    const others = Object.entries(before).filter(([name]) => !name.startsWith('RINGWATCH_'));
    process.env = { ...Object.fromEntries(others), ...variables };
    this.onEnd(() => {
      process.env = before;
    });
  }

  /** Keeps a server or a group until the trial ends. @throws if its program is unavailable. */
  async own<S extends Server | ServerGroup>(starting: Promise<S | Missing>): Promise<S> {
    const server = await starting;
    if (server.reason !== undefined) throw new Error(server.reason);
    this.onEnd(() => void server.stop());
    return server;
  }

  /** Starts Redis, or replaces a killed Redis with an empty one. */
  async startRedis(): Promise<void> {
    // Stopping a killed server removes its data directory.
    await this.redis?.stop();
    this.settled.forget();
    this.redis = await startTrialRedis(this.redis);
  }

  async startBroker({ under = [] }: Life = {}): Promise<ChildApp> {
    const ports = ['--http-port', '0', '--grpc-port', '0'];
    const store = this.redis === undefined ? [] : ['--redis-url', this.redis.url];
    const certified = await certificateFlags('broker', 'alone');
    const args = [...ports, '--data-dir', this.dataDir, ...store, ...this.flags, ...certified];
    const log = join(this.folder, 'broker.log');
    return ChildApp.start({ main: appMain('broker'), args, under, log, startTimeoutMs: 60_000 });
  }

  /** Scales a duration or count down in a short trial. */
  scaled(full: number): number {
    return this.isShort ? Math.ceil(full * SHORT) : full;
  }

  /** Uniform from `from` to `to`. */
  between(from: number, to: number): number {
    return from + randomBelow(this.random, to - from + 1);
  }

  /** Gives the store more history to seal. */
  async backfill(broker: ChildApp): Promise<void> {
    await this.settled.extend(broker);
  }

  /** Starts a load. Once enough reports are acknowledged, resolves at a random time within `forMs`. */
  async load(
    broker: ChildApp,
    forMs: number,
    perSecond = this.isShort ? SHORT_PER_SECOND : PER_SECOND,
  ): Promise<Load> {
    await this.backfill(broker);
    const rate = this.isShort ? Math.min(perSecond, SHORT_PER_SECOND_MAX) : perSecond;
    const load = this.history.send(broker, rate);
    const enough = this.scaled(ENOUGH) - this.history.size;
    await Promise.race([load.more(Math.max(enough, BEGUN)), broker.ended]);
    await delay(this.between(0, forMs));
    return load;
  }

  /** Stops a load, and marks the reports of its last second for the check in Redis. */
  async unload(load: Load): Promise<void> {
    await load.end();
    this.#lastAtMs.push(this.history.newestAtMs);
  }

  /**
   * Reads back all acknowledged reports from each of `brokers`, in another process.
   * @throws if a report is missing or altered.
   */
  async check(brokers: readonly ChildApp[], round: string): Promise<void> {
    const sinceMs = Date.now() - LIFETIME_MS;
    const answers = await Promise.all(brokers.map((broker, i) => this.#checkBroker(broker, i, sinceMs)));
    const checked = Math.min(...answers.map((answer) => answer.checked));
    const missing = answers.map((answer) => answer.missing).join(' + ');
    const inRedis = this.redis === undefined ? undefined : await this.#checkRedis(brokers);
    const also = inRedis === undefined ? '' : `, ${inRedis.missing} of ${inRedis.checked} in Redis`;
    const line = `${round}: ${missing} of ${checked} acknowledged reports are missing or altered${also}`;
    const isWhole = answers.every((answer) => answer.missing === 0) && (inRedis?.missing ?? 0) === 0;
    if (checked === 0 || !isWhole) throw new Error(line);
    this.say(line);
    await this.checkBlocks(brokers, round);
  }

  /** @throws unless each of `brokers` serves the settled history from history blocks. */
  async checkBlocks(brokers: readonly ChildApp[], round: string): Promise<void> {
    if (!this.settled.isEmpty) this.say(`${round}: ${await this.settled.check(brokers)}`);
  }

  /** Returns the keys of the acknowledged reports that a store with this retention must have. */
  acknowledged(lifetimeMs = LIFETIME_MS): ReportKey[] {
    const sequences = this.history.since(Date.now() - lifetimeMs);
    return sequences.flatMap((sequence) => keysOf(sequence, this.history.start));
  }

  /** @throws unless Redis has every acknowledged report. */
  async checkAllInRedis(): Promise<void> {
    const { checked, missing } = await checkRedis(this.acknowledged(), ...this.#redisPorts);
    const line = `${missing} of all ${checked} are missing or altered in Redis`;
    if (missing > 0) throw new Error(line);
    this.say(line);
  }

  /** Resolves when the broker's log is fully flushed. */
  async flushed(broker: ChildApp): Promise<void> {
    const untilMs = performance.now() + FLUSHED_WITHIN_MS;
    let sinceMs = Number.POSITIVE_INFINITY;
    while (performance.now() - sinceMs < SETTLED_MS) {
      const response = await fetch(`${broker.http}/api/v1/status`);
      const { storeState, log } = (await response.json()) as {
        storeState: string;
        log: { unflushedBytes: number };
      };
      const isFlushed = storeState === 'ok' && log.unflushedBytes === 0;
      sinceMs = isFlushed ? Math.min(sinceMs, performance.now()) : Number.POSITIVE_INFINITY;
      if (performance.now() > untilMs)
        throw new Error(`the store is ${storeState}, and ${log.unflushedBytes} bytes are unflushed`);
      await delay(POLL_MS);
    }
  }

  /** Registers a cleanup function. They run in reverse order. */
  readonly onEnd = (cleanup: () => void): void => void this.#cleanups.unshift(cleanup);

  /** With `keep`, the directory and the brokers' logs are kept for inspection. */
  async end(keep: boolean): Promise<void> {
    await stopAll();
    await this.redis?.stop();
    for (const cleanup of this.#cleanups.splice(0)) cleanup();
    if (!keep) rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }

  /**
   * Checks over REST, through a gateway for this broker only. A short trial does so only for the first
   * broker.
   */
  async #checkBroker({ grpc }: ChildApp, index: number, sinceMs: number): Promise<Found> {
    if (this.isShort && index > 0) return this.history.check(grpc, sinceMs);
    const args = ['--http-port', '0', '--brokers', grpc, '--data-dir', join(this.folder, `gateway-${index}`)];
    args.push(...(await certificateFlags('gateway', `g${index}`)));
    const gateway = await ChildApp.start({ main: appMain('visualization-gateway'), args });
    const found = await this.history.check(gateway.http, sinceMs);
    await gateway.stop();
    return found;
  }

  get #redisPorts(): readonly number[] {
    return [this.redis as Server, ...this.otherRedis].map(({ port }) => port);
  }

  async #checkRedis(brokers: readonly ChildApp[]): Promise<Found> {
    await Promise.all(brokers.map((broker) => this.flushed(broker)));
    // The checks before this one may have taken minutes, in which reports have expired.
    const sinceMs = Date.now() - LIFETIME_MS;
    const acknowledged = [...this.history.acknowledgedAtMs].filter(([, atMs]) => atMs >= sinceMs);
    const isLast = (atMs: number): boolean =>
      this.#lastAtMs.some((lastMs) => atMs <= lastMs && atMs > lastMs - LAST_SECOND_MS);
    const last = acknowledged.filter(([, atMs]) => isLast(atMs));
    const reports = last.flatMap(([sequence]) => keysOf(sequence, this.history.start));
    for (let i = 0; i < SAMPLE; i++) {
      const [sequence] = acknowledged[randomBelow(this.random, acknowledged.length)] as [number, number];
      const keys = keysOf(sequence, this.history.start);
      reports.push(keys[randomBelow(this.random, keys.length)] as (typeof keys)[number]);
    }
    return checkRedis(reports, ...this.#redisPorts);
  }
}
