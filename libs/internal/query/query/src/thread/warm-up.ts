/**
 * Keeps a head only on the brokers whose role needs one, and directs queries to the primary.
 *
 * 1. A broker declines a query only if its caller has another choice. Without a head, it scans.
 * 2. `retryAfterMs` ranks the brokers that decline. A caller that finds no primary takes the shortest.
 */
import { alignedDelayMs, Fault, sleep, type Clock } from '@ringwatch/kernel';
import type { QueryThread } from './query-thread.ts';

/** See `queryRoleOf` in `@ringwatch/cluster`. */
type QueryRole = 'primary' | 'standby' | 'reserve';

export interface WarmUpOptions {
  readonly thread: Pick<QueryThread, 'loadHead' | 'shortenIfIdle' | 'stopIfIdle'>;
  /** Returns the leader of each replica that still applies its log, or 0 if it knows none. */
  readonly listReplaying: () => readonly number[];
  /** Undefined during an election, which leaves the role as it is. */
  readonly readRole: () => QueryRole | undefined;
  /** Whether this broker is far slower than its peers. */
  readonly isSlow: () => boolean;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const REPLAY_POLL_MS = 50;
const ROLE_POLL_MS = 1_000;
/** A group without a quorum must not keep the broker cold. */
const LEADERLESS_MS = 10_000;
/** A standby shortens its head, and a reserve drops it, this long after the last query. */
const IDLE_MS = 600_000;
/** A reserve whose caller prefers other brokers, and has only retried here, drops its head sooner. */
const FALLBACK_IDLE_MS = 20_000;
/** It does so only once in this time, so that recurring bursts do not load the head again and again. */
const EARLY_DROP_EVERY_MS = 3_600_000;
/** A slow broker is also slow to decline, so its callers return least often. */
const RETRY_AFTER_MS = { standby: 500, cold: 1_000, reserve: 5_000, slow: 10_000 };

export class WarmUp {
  #role: QueryRole | undefined;
  #isReplaying = true;
  #loadsHead = true;
  #hasHead = false;
  /** Whether the caller of the last accepted query has other brokers too. */
  #isFallback = false;
  #droppedEarlyMs = -Infinity;

  constructor(private readonly options: WarmUpOptions) {}

  /** Why the broker is not ready for its role. Undefined once it is warm. */
  get coldness(): string | undefined {
    if (this.#isReplaying) return 'applying its log';
    return this.#needsHead() && !this.#hasHead ? 'loading its recent samples' : undefined;
  }

  /** @param loadsHead false leaves the head to the first PromQL query. */
  start(loadsHead: boolean): void {
    this.#loadsHead = loadsHead;
    void this.#run();
  }

  /** @throws {Fault} `unavailable`, reason `declined`, if the caller should query another broker. */
  admit({ mayDecline }: { readonly mayDecline?: boolean | undefined }): void {
    if (mayDecline === true) this.#declineUnlessPrimary();
    this.#isFallback = mayDecline !== undefined;
  }

  #declineUnlessPrimary(): void {
    const role = this.#currentRole();
    const { coldness } = this;
    if (this.options.isSlow()) throw declined('far slower than its peers', RETRY_AFTER_MS.slow);
    if (role === 'reserve') throw declined('the reserve for queries', RETRY_AFTER_MS.reserve);
    if (coldness !== undefined) throw declined(coldness, RETRY_AFTER_MS.cold);
    if (role === 'standby') throw declined('the standby for queries', RETRY_AFTER_MS.standby);
  }

  #currentRole(): QueryRole {
    this.#role = this.options.readRole() ?? this.#role;
    return this.#role ?? 'primary';
  }

  #needsHead(): boolean {
    return this.#loadsHead && this.#currentRole() !== 'reserve';
  }

  async #run(): Promise<void> {
    const { clock, signal } = this.options;
    await this.#awaitReplay();
    this.#isReplaying = false;
    while (!signal.aborted) {
      await this.#followRole();
      await sleep(clock, alignedDelayMs(clock, ROLE_POLL_MS), signal);
    }
  }

  async #awaitReplay(): Promise<void> {
    const { listReplaying, readRole, clock, signal } = this.options;
    const leaderlessUntilMs = clock.monotonicMs() + LEADERLESS_MS;
    while (!signal.aborted) {
      const leaders = listReplaying();
      const lacksLeader = leaders.includes(0) || readRole() === undefined;
      const awaitsLeader = lacksLeader && clock.monotonicMs() < leaderlessUntilMs;
      if (!awaitsLeader && leaders.every((leader) => leader === 0)) return;
      await sleep(clock, REPLAY_POLL_MS, signal);
    }
  }

  async #followRole(): Promise<void> {
    const { thread } = this.options;
    const role = this.#currentRole();
    if (role === 'reserve') this.#dropIdleHead();
    else if (this.#loadsHead && !this.#hasHead) {
      await thread.loadHead(role === 'standby' ? IDLE_MS : undefined);
      this.#hasHead = true;
    } else if (role === 'standby') thread.shortenIfIdle(IDLE_MS);
  }

  #dropIdleHead(): void {
    const { thread, clock } = this.options;
    const nowMs = clock.monotonicMs();
    const isEarly = this.#isFallback && nowMs - this.#droppedEarlyMs >= EARLY_DROP_EVERY_MS;
    const hasStopped = thread.stopIfIdle(isEarly ? FALLBACK_IDLE_MS : IDLE_MS);
    if (!hasStopped) return;
    if (isEarly) this.#droppedEarlyMs = nowMs;
    this.#isFallback = false;
    this.#hasHead = false;
  }
}

function declined(cause: string, retryAfterMs: number): Fault {
  const detail = `the broker has declined the query, because it is ${cause}; query another broker`;
  return new Fault('unavailable', detail, { reason: 'declined', retryAfterMs });
}
