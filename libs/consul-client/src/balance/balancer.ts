/**
 * A client-side load balancer that ejects failing instances.
 *
 * 1. An instance is ejected after several consecutive failures, for longer each time. After it returns, a
 *    single failure ejects it again.
 * 2. At most half of the instances are ejected at once: if all fail, the cause lies elsewhere.
 * 3. A pick throws when there is no instance. An instance that was removed from the list is never picked
 *    (`ServiceGroup` keeps the last good list).
 *
 * Tested by balancer.spec.ts.
 */
import { checkIntegers, Fault, TIMER_MAX_MS, type Clock, type Random } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { identityOf, type ServiceInstance } from '../service/instance.ts';
import { pickerOf, STRATEGIES, type Candidate, type Pick, type Strategy } from './picker.ts';

const FAILURES_MAX = 3;
const OUT_MS = 5_000;
const OUT_MS_MAX = 300_000;
const ATTEMPTS = 3;

export interface BalancerOptions {
  /** Default `round-robin`. */
  readonly strategy?: Strategy;
  /** Number of consecutive failures that eject an instance. Default 3. */
  readonly failuresMax?: number;
  /** Duration of the first ejection in milliseconds; it doubles with each further one. Default 5,000. */
  readonly outMs?: number;
  /** Defaults to the system clock. */
  readonly clock?: Clock;
  readonly random?: Random;
}

export interface CallOptions {
  /** Routing key for the `ring` strategy, which sends equal keys to the same instance. */
  readonly key?: string;
  /** Maximum number of instances to try. Default 3. */
  readonly attempts?: number;
  /** Aborts the call. No further instance is tried, and no failure is counted. */
  readonly signal?: AbortSignal;
}

class Member implements Candidate {
  outstanding = 0;
  failures = 0;
  /** Number of ejections since the last successful call. */
  outs = 0;
  /** The instance is ejected until this time. */
  outUntilMs = Number.NEGATIVE_INFINITY;

  constructor(public instance: ServiceInstance) {}

  get id(): string {
    return identityOf(this.instance);
  }

  get weight(): number {
    return this.instance.weight;
  }
}

export class Balancer {
  readonly #options: Required<BalancerOptions>;
  #members: readonly Member[] = [];
  /** The members that currently get calls. */
  #rotation: readonly Member[] = [];
  #pick: Pick = () => 0;
  #cancelReturn = (): void => undefined;
  #isClosed = false;

  /** @throws {Fault} `invalid_argument` for an unknown strategy or a number that is out of range. */
  constructor(options: BalancerOptions = {}) {
    const { failuresMax = FAILURES_MAX, outMs = OUT_MS } = options;
    checkIntegers({ failuresMax, outMs }, { failuresMax: { min: 1 }, outMs: { min: 1, max: TIMER_MAX_MS } });
    const { strategy = 'round-robin' } = options;
    if (!STRATEGIES.includes(strategy))
      throw new Fault(
        'invalid_argument',
        `unknown strategy ${strategy}: expected one of ${STRATEGIES.join(', ')}`,
      );
    this.#options = {
      failuresMax,
      outMs,
      strategy,
      clock: options.clock ?? systemClock,
      random: options.random ?? systemRandom,
    };
  }

  /** Replaces the list of instances. An instance that stays on the list keeps its failure state. */
  update(instances: readonly ServiceInstance[]): void {
    const known = new Map(this.#members.map((member) => [member.id, member]));
    this.#members = instances.map((instance) => {
      const member = known.get(identityOf(instance)) ?? new Member(instance);
      member.instance = instance;
      return member;
    });
    this.#rebuildRotation();
  }

  /**
   * Picks the next instance without tracking the call's outcome; {@link call} tracks it.
   * @throws {Fault} `unavailable`, reason `no_instance`.
   */
  pick(key = ''): ServiceInstance {
    return this.#next(key).instance;
  }

  /**
   * Runs `work` on an instance, and on the next instance if it throws. A non-retryable fault or an abort is
   * thrown immediately and does not count against the instance.
   * @throws the last error of `work`, or the fault of {@link pick}.
   */
  async call<T>(work: (instance: ServiceInstance) => Promise<T>, options: CallOptions = {}): Promise<T> {
    checkIntegers(options, { attempts: { min: 1 } });
    const { key = '', attempts = ATTEMPTS, signal } = options;
    const tried = new Set<Member>();
    for (;;) {
      const member = this.#untried(key, tried);
      tried.add(member);
      member.outstanding++;
      try {
        const answer = await work(member.instance);
        member.failures = 0;
        member.outs = 0;
        return answer;
      } catch (error) {
        if (signal?.aborted || isCallerError(error)) throw error;
        this.#failed(member);
        const isOther = this.#members.some((other) => !tried.has(other));
        if (tried.size >= attempts || !isOther) throw error;
      } finally {
        member.outstanding--;
      }
    }
  }

  /** Cancels the ejection timer for good. */
  close(): void {
    this.#isClosed = true;
    this.#cancelReturn();
  }

  #next(key: string): Member {
    const member = this.#rotation[this.#pick(key)];
    if (member === undefined)
      throw new Fault('unavailable', 'the service has no instance', { reason: 'no_instance' });
    return member;
  }

  #untried(key: string, tried: ReadonlySet<Member>): Member {
    const next = this.#next(key);
    if (!tried.has(next)) return next;
    return (
      this.#rotation.find((member) => !tried.has(member)) ??
      this.#members.find((member) => !tried.has(member)) ??
      next
    );
  }

  #failed(member: Member): void {
    const { failuresMax, outMs, clock } = this.#options;
    member.failures++;
    const isOften = member.failures >= failuresMax || member.outs > 0;
    const nowMs = clock.monotonicMs();
    const out = this.#members.filter(({ outUntilMs }) => outUntilMs > nowMs).length;
    if (!isOften || member.outUntilMs > nowMs || (out + 1) * 2 > this.#members.length) return;
    member.outUntilMs = nowMs + Math.min(outMs * 2 ** member.outs, OUT_MS_MAX);
    member.outs++;
    this.#rebuildRotation();
  }

  /** Rebuilds the rotation, and schedules the next rebuild for when an ejection ends. */
  #rebuildRotation(): void {
    const { clock, strategy, random } = this.#options;
    this.#cancelReturn();
    const nowMs = clock.monotonicMs();
    const isOut = ({ outUntilMs }: Member): boolean => outUntilMs > nowMs;
    const isWeighted = ({ weight }: Member): boolean => weight > 0;
    this.#rotation = preferred(
      preferred(this.#members, (member) => !isOut(member)),
      isWeighted,
    );
    this.#pick = this.#rotation.length === 0 ? () => 0 : pickerOf(strategy, this.#rotation, random);
    const returns = this.#members.filter(isOut).map(({ outUntilMs }) => outUntilMs - nowMs);
    if (returns.length > 0 && !this.#isClosed)
      this.#cancelReturn = clock.after(Math.ceil(Math.min(...returns)), () => this.#rebuildRotation());
  }
}

/** Returns the members that match, or all members if none matches. */
function preferred(members: readonly Member[], isWanted: (member: Member) => boolean): readonly Member[] {
  const wanted = members.filter(isWanted);
  return wanted.length > 0 ? wanted : members;
}

/** True if the caller caused the error, so that another instance would fail too. */
function isCallerError(error: unknown): boolean {
  if (error instanceof Fault) return !error.retryable;
  return error instanceof Error && error.name === 'AbortError';
}
