/**
 * Writes and queries without a pause for restarts and kills. A response that claims to be complete must be
 * correct. Failed queries, gaps and pauses must stay within the limits of service-level.ts.
 */
import { AssertionError } from 'node:assert';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { LaunchedSystem } from './launched-system.ts';
import { CHECKED_QUERIES } from './numbered-queries.ts';
import { NumberedWrites, type RetryPolicy } from './numbered-writes.ts';
import { PAUSE_MS_MAX, RESTART_MS_MAX, ServiceLevel, type QueryOutcome } from './service-level.ts';

/** A write is retried as the ingest API requires of senders. The timeout only ends a run that has failed. */
const RETRIES: RetryPolicy = {
  codes: ['unavailable', 'deadline_exceeded'],
  acknowledgedWithinMs: RESTART_MS_MAX + PAUSE_MS_MAX,
};
/** These rounds span the second that the queries need. */
const FIRST_ROUNDS = 5;
const QUERY_PAUSE_MS = 1_000;
const FAULT_LENGTH_MAX = 2_000;

/** @throws an `AssertionError` for a wrong result. */
type Check = () => Promise<void>;

export class BackgroundLoad {
  readonly writes: NumberedWrites;
  readonly #system: LaunchedSystem;
  readonly #checks: readonly Check[];
  #level: ServiceLevel | undefined;
  #isStopped = false;

  constructor(system: LaunchedSystem, checks: readonly Check[]) {
    this.writes = new NumberedWrites(() => system.brokerUrls, RETRIES);
    this.#system = system;
    const numbered = Object.values(CHECKED_QUERIES).map(
      (query) => () => query(system.apps.gateway.url, [...this.writes.timesMs]),
    );
    this.#checks = [...checks, ...numbered];
  }

  /** Runs `work` under load. @throws at the first wrong result or refused write, or if a limit is missed. */
  async during(work: () => Promise<void>): Promise<void> {
    for (let i = 0; i < FIRST_ROUNDS; i++) await this.writes.writeRound();
    const level = new ServiceLevel(() => performance.now());
    this.#level = level;
    this.#system.restartObserver = level;
    const working = work().finally(() => this.stop());
    await Promise.all([working, this.#write(level), this.#read(level)]);
    level.check();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Describes the service since the load began. */
  describe(): string {
    return this.#level?.describe() ?? 'the load has not begun';
  }

  async #write(level: ServiceLevel): Promise<void> {
    while (!this.#isStopped) {
      await this.writes.writeRound();
      level.recordWrite();
    }
  }

  async #read(level: ServiceLevel): Promise<void> {
    for (let i = 0; !this.#isStopped; i++) {
      const record = level.beginQuery();
      record(await this.#query(this.#checks[i % this.#checks.length] as Check));
      // The run ends at once, because later restarts would rotate away the logs of the pause.
      level.checkPauses();
      await delay(QUERY_PAUSE_MS);
    }
  }

  async #query(check: Check): Promise<QueryOutcome> {
    try {
      await check();
      return 'correct';
    } catch (error) {
      const text = `${new Date().toISOString()} ${String(error).slice(0, FAULT_LENGTH_MAX)}`;
      if (error instanceof AssertionError) throw new Error(`a result was wrong at ${text}`, { cause: error });
      if (!this.#isStopped) appendFileSync(join(this.#system.folder, 'queries.log'), `${text}\n`);
      return text.includes('the result is partial') ? 'partial' : 'failed';
    }
  }
}
