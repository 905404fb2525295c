/**
 * Registers services with a Consul agent and keeps them registered.
 *
 * 1. A service belongs to one agent, and moves to the next address if that agent stays unreachable. It is
 *    deregistered from the old agent when that returns; until then, discovery removes the duplicate.
 * 2. A service is registered again if its agent loses it, for example in a restart without data.
 * 3. Non-retryable faults are thrown immediately; transient faults are retried.
 * 4. Each TTL check is evaluated and reported independently, so a slow check cannot let another expire.
 *
 * Tested by consul-services.spec.ts and libs/consul-client/src/service/services.suite.ts.
 */
import { checkIntegers, Fault, sleep, TIMER_MAX_MS, toFault } from '@ringwatch/kernel';
import { hadNoEffect } from '../link/consul-fault.ts';
import { CLOSED, linkOf, type ConsulLink, type LinkOptions } from '../link/consul-link.ts';
import { byPath, type PathRequest } from '../link/npm-consul.ts';
import { notify } from '../watch/follow.ts';
import {
  checksWithIds,
  registrationOf,
  serviceIdOf,
  TTL_MS,
  type Health,
  type ServiceDefinition,
  type TtlCheck,
} from './definition.ts';

/** Number of health updates per shortest TTL. */
const REPORTS = 3;
/** For a service without a TTL check, the interval for verifying that the agent still has it. */
const VERIFY_INTERVAL_MS = 5_000;
const RETRY_MS = 1_000;
const MOVE_AFTER_MS = 30_000;

export interface RegisterOptions {
  /** Cancels the wait for the first registration. */
  readonly signal?: AbortSignal;
  /**
   * The service moves to another agent after its own is unreachable for this many milliseconds. Default
   * 30,000.
   */
  readonly moveAfterMs?: number;
  /** Called when a request to the agent fails. The request is retried. */
  readonly onFault?: (fault: Fault) => void;
}

export class ConsulServices {
  readonly #link: ConsulLink;
  readonly #close: () => void;
  readonly #registrations = new Set<ServiceRegistration>();

  /** @throws {Fault} `invalid_argument` for an invalid URL or timeout. */
  constructor(options: LinkOptions) {
    [this.#link, this.#close] = linkOf(options);
  }

  /**
   * Waits without a time limit until an agent has registered the service.
   * @throws {Fault} `invalid_argument`, `already_exists`, `permission_denied`, `cancelled`, or
   * `failed_precondition` for a script check that the agent does not allow.
   */
  async register(definition: ServiceDefinition, options: RegisterOptions = {}): Promise<ServiceRegistration> {
    checkIntegers(options, { moveAfterMs: { max: TIMER_MAX_MS } });
    const id = serviceIdOf(definition);
    if (Array.from(this.#registrations).some((other) => other.id === id))
      throw new Fault(
        'already_exists',
        `service ${id} is already registered by this client: use a unique id`,
      );
    const registration = new ServiceRegistration(this.#link, definition, options, () =>
      this.#registrations.delete(registration),
    );
    this.#registrations.add(registration);
    await registration.begin();
    return registration;
  }

  /** Deregisters all services of this client. */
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
  /** The last result of each TTL check, by check ID. */
  readonly #healths = new Map<string, Health>();
  /** Index in `link.urls` of the current agent. */
  #at = 0;
  #isRegistered = false;
  /** Indices of other agents that may still have the service. */
  readonly #left = new Set<number>();
  /** Start of the current agent's outage; undefined while it responds. */
  #silentSinceMs: number | undefined;
  #maintenance: string | undefined;
  #keeping: Promise<void> = Promise.resolve();
  /** Settles when all queued changes of the registration have finished. */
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

  /** URL of the agent that has the service. */
  get agentUrl(): string {
    return this.link.urls[this.#at] as string;
  }

  /** See {@link ConsulServices.register}. */
  async begin(): Promise<void> {
    const begun = this.#begin();
    // Deregistration waits for the work that is in flight here.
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
      // Evaluate all checks before registering, so that none expires while another is evaluated.
      await Promise.all(this.#ttlChecks.map(([id, check]) => this.#askHealth(id, check)));
      if (signal.aborted) throw new Fault('cancelled', 'the registration was cancelled');
      try {
        return await this.#register();
      } catch (error) {
        const fault = toFault(error);
        if (!fault.retryable || fault.reason === CLOSED) throw fault;
        notify(() => this.options.onFault?.(fault));
        // The registration may have succeeded although the response was lost.
        if (!hadNoEffect(fault)) this.#left.add(this.#at);
        this.#at = (this.#at + 1) % urls.length;
        await sleep(clock, RETRY_MS, signal);
      }
    }
  }

  /** With a `reason`, hides the service from discovery. Without one, restores it. The last call wins. */
  setMaintenance(reason?: string): Promise<void> {
    return this.#change(async () => {
      await this.#sendMaintenance(reason);
      this.#maintenance = reason;
    });
  }

  /** Never rejects. If the agent is unreachable, Consul notices when the service's checks fail. */
  async deregister(): Promise<void> {
    if (this.#end.signal.aborted) return;
    this.#end.abort();
    await this.#keeping;
    const places = new Set([...this.#left, ...(this.#isRegistered ? [this.#at] : [])]);
    await Promise.allSettled(Array.from(places, (at) => this.#deregisterAt(at)));
    this.onEnd();
  }

  /** Reports health to the agent until the service is deregistered. */
  async #keep(): Promise<void> {
    const ttls = this.#ttlChecks.map(([, { ttlMs = TTL_MS }]) => ttlMs);
    if (ttls.length === 0) return this.#repeat(VERIFY_INTERVAL_MS, () => this.#verifyRegistered());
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
        notify(() => this.options.onFault?.(fault));
        if (fault.code === 'unavailable') this.#silentSinceMs ??= clock.monotonicMs();
        else this.#silentSinceMs = undefined;
        pauseMs = Math.min(everyMs, RETRY_MS);
      }
    }
  }

  /** Runs `work`, and registers the service again if its agent has lost it or stays unreachable. */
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

  /** True if the service should move to another agent. */
  get #isAgentLost(): boolean {
    const { moveAfterMs = MOVE_AFTER_MS } = this.options;
    const { urls, clock } = this.link;
    const nowMs = clock.monotonicMs();
    return urls.length > 1 && nowMs - (this.#silentSinceMs ?? nowMs) > moveAfterMs;
  }

  async #move(): Promise<void> {
    // Another check may have moved the service already.
    if (!this.#isAgentLost) return;
    this.#left.add(this.#at);
    this.#at = (this.#at + 1) % this.link.urls.length;
    this.#left.delete(this.#at);
    await this.#register();
  }

  /** Serializes changes of the registration, so that an earlier change cannot arrive last. */
  #change(work: () => Promise<void>): Promise<void> {
    const changed = this.#changing.then(work);
    this.#changing = changed.catch(() => undefined);
    return changed;
  }

  async #register(): Promise<void> {
    // Replace the checks of a crashed predecessor, which would otherwise turn critical. Skip this during
    // maintenance, which is itself a check: removing it would briefly expose the service.
    const query = { 'replace-existing-checks': String(this.#maintenance === undefined) };
    await this.#put({ path: '/agent/service/register', query, body: this.#body });
    this.#isRegistered = true;
    this.#silentSinceMs = undefined;
    // Set maintenance before health, or the service would briefly be discoverable.
    if (this.#maintenance !== undefined) await this.#sendMaintenance(this.#maintenance);
    await Promise.all(this.#ttlChecks.map(([id]) => this.#report(id)));
  }

  async #verifyRegistered(): Promise<void> {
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

  /** Runs the health callback. The result is critical if the callback times out. */
  async #healthOf({ health, ttlMs = TTL_MS }: TtlCheck): Promise<Health> {
    if (health === undefined) return { status: 'passing' };
    const told = new AbortController();
    const signal = AbortSignal.any([told.signal, this.#end.signal]);
    const late = sleep(this.link.clock, ttlMs / REPORTS, signal).then((): Health => {
      return { status: 'critical', output: 'the health callback timed out' };
    });
    try {
      return await Promise.race([health(), late]);
    } catch (error) {
      return { status: 'critical', output: toFault(error).detail };
    } finally {
      told.abort();
    }
  }

  async #sendMaintenance(reason: string | undefined): Promise<void> {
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
