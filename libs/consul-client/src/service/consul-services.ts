/**
 * Registers services with an agent of Consul, and keeps them registered.
 *
 * 1. A service stays with one agent. Of several addresses the next one gets it when its own was not reached
 *    for a while; the old one is told to forget it when it is back, and until then discovery counts it once.
 * 2. An agent that has forgotten it, as after a restart without its data, gets it again.
 * 3. What the caller has to change is thrown at once; what passes by itself is waited for.
 * 4. Each TTL check is asked and reported by itself: one that is slow to answer lets no other expire.
 *
 * Tested by consul-services.spec.ts and libs/consul-client/src/service/services.suite.ts.
 */
import { checkIntegers, Fault, sleep, TIMER_MAX_MS, toFault } from '@ringwatch/kernel';
import { isUndone } from '../link/consul-fault.ts';
import { CLOSED, linkOf, type ConsulLink, type LinkOptions } from '../link/consul-link.ts';
import { byPath, type PathRequest } from '../link/npm-consul.ts';
import { tell } from '../watch/follow.ts';
import {
  checksWithIds,
  registrationOf,
  serviceIdOf,
  TTL_MS,
  type Health,
  type ServiceDefinition,
  type TtlCheck,
} from './definition.ts';

/** A process tells how it is so often within its shortest TTL. */
const REPORTS = 3;
/** Without a TTL its agent is asked whether it knows the service still, milliseconds. */
const LOOK_EVERY_MS = 5_000;
const RETRY_MS = 1_000;
const MOVE_AFTER_MS = 30_000;

export interface RegisterOptions {
  /** Ends the wait for the first registration. */
  readonly signal?: AbortSignal;
  /**
   * Another agent gets the service when its own was not reached for so long, milliseconds. Default 30,000.
   */
  readonly moveAfterMs?: number;
  /** An agent did not answer, or did not take what it was told; it is told again. */
  readonly onFault?: (fault: Fault) => void;
}

export class ConsulServices {
  readonly #link: ConsulLink;
  readonly #close: () => void;
  readonly #registrations = new Set<ServiceRegistration>();

  /** @throws {Fault} as `ConsulLink`. */
  constructor(options: LinkOptions) {
    [this.#link, this.#close] = linkOf(options);
  }

  /**
   * Resolves when an agent has it, however long that takes. @throws {Fault} `invalid_argument`,
   * `already_exists`,
   *   `permission_denied`, `failed_precondition` for a script that the agent does not allow, `cancelled`.
   */
  async register(definition: ServiceDefinition, options: RegisterOptions = {}): Promise<ServiceRegistration> {
    checkIntegers(options, { moveAfterMs: { max: TIMER_MAX_MS } });
    const id = serviceIdOf(definition);
    if (Array.from(this.#registrations).some((other) => other.id === id))
      throw new Fault('already_exists', `${id} is registered here already: give each an id of its own`);
    const registration = new ServiceRegistration(this.#link, definition, options, () =>
      this.#registrations.delete(registration),
    );
    this.#registrations.add(registration);
    await registration.begin();
    return registration;
  }

  /** Deregisters what is registered here. */
  async close(): Promise<void> {
    await Promise.all(Array.from(this.#registrations, (registration) => registration.deregister()));
    this.#close();
  }
}

export class ServiceRegistration {
  readonly id: string;
  readonly #end = new AbortController();
  readonly #body: object;
  readonly #ttlChecks: readonly (readonly [id: string, check: TtlCheck])[];
  /** What each TTL check said last, by its id. */
  readonly #healths = new Map<string, Health>();
  /** The agent that has it or gets it, by its place among the addresses. */
  #at = 0;
  #isRegistered = false;
  /** Other agents that may have it. */
  readonly #left = new Set<number>();
  /** When its agent first did not answer; undefined while it does. */
  #silentSinceMs: number | undefined;
  #maintenance: string | undefined;
  #keeping: Promise<void> = Promise.resolve();
  /** Ends when all changes of the registration so far have ended. */
  #changing: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly link: ConsulLink,
    definition: ServiceDefinition,
    private readonly options: RegisterOptions,
    private readonly onEnd: () => void,
  ) {
    this.id = serviceIdOf(definition);
    this.#body = registrationOf(definition);
    this.#ttlChecks = checksWithIds(definition).filter(
      (one): one is readonly [string, TtlCheck] => one[1].kind === 'ttl',
    );
  }

  /** Address of the agent that has it. */
  get agentUrl(): string {
    return this.link.urls[this.#at] as string;
  }

  /** See {@link ConsulServices.register}. */
  async begin(): Promise<void> {
    const begun = this.#begin();
    // Its end waits for what is under way here.
    this.#keeping = begun.then(
      () => this.#keep(),
      () => undefined,
    );
    try {
      await begun;
    } catch (error) {
      await this.deregister();
      throw error;
    }
  }

  async #begin(): Promise<void> {
    const { clock, urls } = this.link;
    const signal = AbortSignal.any([this.#end.signal, ...(this.options.signal ? [this.options.signal] : [])]);
    for (;;) {
      // Before it is registered: else a check could expire while another one is asked.
      await Promise.all(this.#ttlChecks.map(([id, check]) => this.#askHealth(id, check)));
      if (signal.aborted) throw new Fault('cancelled', 'the registration was cancelled');
      try {
        return await this.#register();
      } catch (error) {
        const fault = toFault(error);
        if (!fault.retryable || fault.reason === CLOSED) throw fault;
        tell(() => this.options.onFault?.(fault));
        // It may have been taken, and the answer lost.
        if (!isUndone(fault)) this.#left.add(this.#at);
        this.#at = (this.#at + 1) % urls.length;
        await sleep(clock, RETRY_MS, signal);
      }
    }
  }

  /**
   * Takes it out of discovery for a `reason` that people read; without one it is back. Of several calls the
   * last one wins.
   */
  setMaintenance(reason?: string): Promise<void> {
    return this.#change(async () => {
      await this.#tellMaintenance(reason);
      this.#maintenance = reason;
    });
  }

  /** Never rejects: what cannot be told is found out by Consul when its checks fail. */
  async deregister(): Promise<void> {
    if (this.#end.signal.aborted) return;
    this.#end.abort();
    await this.#keeping;
    const places = new Set([...this.#left, ...(this.#isRegistered ? [this.#at] : [])]);
    await Promise.allSettled(Array.from(places, (at) => this.#deregisterAt(at)));
    this.onEnd();
  }

  /** Tells its agent how it is, for as long as it is registered. */
  async #keep(): Promise<void> {
    const ttls = this.#ttlChecks.map(([, { ttlMs = TTL_MS }]) => ttlMs);
    if (ttls.length === 0) return this.#repeat(LOOK_EVERY_MS, () => this.#look());
    const everyMs = Math.min(...ttls) / REPORTS;
    const reports = this.#ttlChecks.map(([id, check]) => async (): Promise<void> => {
      await this.#askHealth(id, check);
      await this.#report(id);
    });
    await Promise.all(reports.map((report) => this.#repeat(everyMs, report)));
  }

  async #repeat(everyMs: number, work: () => Promise<void>): Promise<void> {
    const { signal } = this.#end;
    const { clock } = this.link;
    let pauseMs = everyMs;
    for (;;) {
      await sleep(clock, pauseMs, signal);
      if (signal.aborted) return;
      try {
        await this.#confirm(work);
        this.#silentSinceMs = undefined;
        pauseMs = everyMs;
      } catch (error) {
        const fault = toFault(error);
        tell(() => this.options.onFault?.(fault));
        if (fault.code === 'unavailable') this.#silentSinceMs ??= clock.monotonicMs();
        else this.#silentSinceMs = undefined;
        pauseMs = Math.min(everyMs, RETRY_MS);
      }
    }
  }

  /** Does `work`, and registers the service again when its agent has forgotten it, or was silent for long. */
  async #confirm(work: () => Promise<void>): Promise<void> {
    if (this.#isAgentLost) await this.#change(() => this.#move());
    try {
      await work();
    } catch (error) {
      if (toFault(error).code !== 'not_found') throw error;
      await this.#change(() => this.#register());
    }
    for (const at of this.#left)
      void this.#deregisterAt(at).then(
        () => this.#left.delete(at),
        () => undefined,
      );
  }

  /** True when another agent is to have the service. */
  get #isAgentLost(): boolean {
    const { moveAfterMs = MOVE_AFTER_MS } = this.options;
    const { urls, clock } = this.link;
    const nowMs = clock.monotonicMs();
    return urls.length > 1 && nowMs - (this.#silentSinceMs ?? nowMs) > moveAfterMs;
  }

  async #move(): Promise<void> {
    // Another check may have moved it by now.
    if (!this.#isAgentLost) return;
    this.#left.add(this.#at);
    this.#at = (this.#at + 1) % this.link.urls.length;
    this.#left.delete(this.#at);
    await this.#register();
  }

  /** Changes of the registration are sent one after the other: else an earlier one might arrive last. */
  #change(work: () => Promise<void>): Promise<void> {
    const changed = this.#changing.then(work);
    this.#changing = changed.catch(() => undefined);
    return changed;
  }

  async #register(): Promise<void> {
    // Else checks of a predecessor that crashed would stay, and turn critical. Not during maintenance, which
    // is itself such a check: the service would be found until that is told again.
    const query = { 'replace-existing-checks': String(this.#maintenance === undefined) };
    await this.#put({ path: '/agent/service/register', query, body: this.#body });
    this.#isRegistered = true;
    this.#silentSinceMs = undefined;
    // Before its health, or it would be found for a moment.
    if (this.#maintenance !== undefined) await this.#tellMaintenance(this.#maintenance);
    await Promise.all(this.#ttlChecks.map(([id]) => this.#report(id)));
  }

  async #look(): Promise<void> {
    await this.link.ask(byPath({ path: `/agent/service/${this.#encodedId}` }), { at: this.#at });
  }

  async #report(id: string): Promise<void> {
    const { status, output } = this.#healths.get(id) as Health;
    const body = { Status: status, Output: output };
    await this.#put({ path: `/agent/check/update/${encodeURIComponent(id)}`, body });
  }

  async #askHealth(id: string, check: TtlCheck): Promise<void> {
    this.#healths.set(id, await this.#healthOf(check));
  }

  /** What the process says of itself; critical when it says nothing for long. */
  async #healthOf({ health, ttlMs = TTL_MS }: TtlCheck): Promise<Health> {
    if (health === undefined) return { status: 'passing' };
    const told = new AbortController();
    const signal = AbortSignal.any([told.signal, this.#end.signal]);
    const late = sleep(this.link.clock, ttlMs / REPORTS, signal).then((): Health => {
      return { status: 'critical', output: 'it does not say how it is' };
    });
    try {
      return await Promise.race([health(), late]);
    } catch (error) {
      return { status: 'critical', output: toFault(error).detail };
    } finally {
      told.abort();
    }
  }

  async #tellMaintenance(reason: string | undefined): Promise<void> {
    const query = { enable: String(reason !== undefined), reason };
    await this.#put({ path: `/agent/service/maintenance/${this.#encodedId}`, query });
  }

  async #deregisterAt(at: number): Promise<void> {
    const path = `/agent/service/deregister/${this.#encodedId}`;
    await this.link.write(byPath({ method: 'PUT', path }), { at });
  }

  async #put(request: PathRequest): Promise<void> {
    await this.link.write(byPath({ ...request, method: 'PUT' }), { at: this.#at });
  }

  get #encodedId(): string {
    return encodeURIComponent(this.id);
  }
}
