/**
 * Registers services and node checks with a Consul agent and keeps them registered.
 *
 * 1. A service belongs to one agent, and moves to the next address if that agent stays unreachable. It is
 *    deregistered from the old agent when that returns; until then, discovery removes the duplicate.
 * 2. A service is registered again if its agent loses it, for example in a restart without data.
 * 3. Non-retryable faults are thrown immediately; transient faults are retried. See `retriesDenied`.
 * 4. Each TTL check is evaluated and reported independently, so a slow check cannot let another expire.
 * 5. An agent updates the catalog with the token of the registration, and only logs that Consul refuses it.
 *    A service is therefore registered again when the token changes.
 *
 * Tested by consul-services.spec.ts, token-change.contract.spec.ts and
 * libs/consul-client/src/service/services.suite.ts.
 */
import { backoffMs, checkIntegers, Fault, sleep, TIMER_MAX_MS, toFault } from '@ringwatch/kernel';
import { hadNoEffect } from '../link/consul-fault.ts';
import { CLOSED, linkOf, type ConsulLink, type LinkOptions } from '../link/consul-link.ts';
import { byPath, type Send } from '../link/npm-consul.ts';
import { notify } from '../watch/follow.ts';
import { agentEntryOf, type AgentEntry } from './agent-entry.ts';
import {
  checkOf,
  TTL_MS,
  type Health,
  type NodeCheckDefinition,
  type ServiceDefinition,
  type TtlCheck,
} from './definition.ts';
import { NodeNameWatch } from './node-name-watch.ts';

/** Number of health updates per shortest TTL. */
const REPORTS = 3;
/** For a service without a TTL check, the interval for verifying that the agent still has it. */
const VERIFY_INTERVAL_MS = 5_000;
const RETRY_MS = 1_000;
const DENIED_BACKOFF_MAX_MS = 4_000;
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
  /** Called after the first registration, and after each later confirmation by the agent. */
  readonly onContact?: () => void;
  /**
   * Called with a warning, at most once per hour, when one address reaches agents with different node names,
   * as a load balancer does.
   */
  readonly onNodeChange?: (warning: string) => void;
  /** Retries `permission_denied` with backoff, for a token that may become valid later. Default false. */
  readonly retriesDenied?: boolean;
}

export type CheckRegistration = Pick<ServiceRegistration, 'id' | 'agentUrl' | 'deregister'>;

export class ConsulServices {
  readonly #link: ConsulLink;
  readonly #close: () => void;
  readonly #registrations = new Map<string, ServiceRegistration>();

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
    return this.#register(definition, options);
  }

  /**
   * Like {@link register}, for a check without a service. The check belongs to the node of the first address
   * in `url`, and never moves. Consul does not remove it if this process crashes.
   */
  async registerCheck(
    definition: NodeCheckDefinition,
    options: Omit<RegisterOptions, 'moveAfterMs'> = {},
  ): Promise<CheckRegistration> {
    checkOf(definition); // Without a valid `kind`, the definition would pass for a service.
    return this.#register(definition, options);
  }

  async #register(
    definition: ServiceDefinition | NodeCheckDefinition,
    options: RegisterOptions,
  ): Promise<ServiceRegistration> {
    checkIntegers(options, { moveAfterMs: { max: TIMER_MAX_MS } });
    const { kind, id } = agentEntryOf(definition);
    const key = `${kind} ${id}`;
    if (this.#registrations.has(key))
      throw new Fault('already_exists', `${key} is already registered by this client: use a unique id`);
    const registration = new ServiceRegistration(this.#link, definition, options, () =>
      this.#registrations.delete(key),
    );
    this.#registrations.set(key, registration);
    await registration.begin();
    return registration;
  }

  /** Deregisters all services and checks of this client. */
  async close(): Promise<void> {
    await Promise.all(Array.from(this.#registrations.values(), (registration) => registration.deregister()));
    this.#close();
  }
}

export class ServiceRegistration {
  readonly id: string;
  readonly #end = new AbortController();
  readonly #entry: AgentEntry;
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
  /** The token of the last registration at each agent, by index. */
  readonly #tokens = new Map<number, string | undefined>();
  readonly #nodeNames: NodeNameWatch | undefined;
  #maintenance: string | undefined;
  /** The token with which the current maintenance began. */
  #maintenanceToken: string | undefined;
  #keeping: Promise<void> = Promise.resolve();
  /** Settles when all queued changes of the registration have finished. */
  #changing: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly link: ConsulLink,
    definition: ServiceDefinition | NodeCheckDefinition,
    private readonly options: RegisterOptions,
    private readonly onEnd: () => void,
  ) {
    this.#entry = agentEntryOf(definition);
    this.id = this.#entry.id;
    this.#ttlChecks = this.#entry.checks.filter(
      (one): one is readonly [string, TtlCheck] => one[1].kind === 'ttl',
    );
    const checkId = this.#entry.checks[0]?.[0];
    const { onNodeChange } = options;
    if (checkId !== undefined && onNodeChange !== undefined)
      this.#nodeNames = new NodeNameWatch(link, checkId, onNodeChange);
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
    const { clock, random } = this.link;
    const signal = AbortSignal.any([this.#end.signal, ...(this.options.signal ? [this.options.signal] : [])]);
    for (let denials = 0; ;) {
      // Evaluate all checks before registering, so that none expires while another is evaluated.
      await Promise.all(this.#ttlChecks.map(([id, check]) => this.#askHealth(id, check)));
      if (signal.aborted) throw new Fault('cancelled', 'the registration was cancelled');
      try {
        await this.#register();
        return notify(() => this.options.onContact?.());
      } catch (error) {
        const fault = toFault(error);
        const isDenied = fault.code === 'permission_denied' && this.options.retriesDenied === true;
        if (!(fault.retryable || isDenied) || fault.reason === CLOSED) throw fault;
        notify(() => this.options.onFault?.(fault));
        if (isDenied) {
          await sleep(
            clock,
            RETRY_MS + backoffMs(random, denials++, RETRY_MS, DENIED_BACKOFF_MAX_MS),
            signal,
          );
          continue;
        }
        // The registration may have succeeded although the response was lost.
        if (!hadNoEffect(fault)) this.#left.add(this.#at);
        this.#at = (this.#at + 1) % this.#agents;
        await sleep(clock, RETRY_MS, signal);
      }
    }
  }

  /** With a `reason`, hides the service from discovery. Without one, restores it. The last call wins. */
  setMaintenance(reason?: string): Promise<void> {
    return this.#change(async () => {
      const token = await this.link.token();
      if (this.#maintenance === undefined) this.#maintenanceToken = token;
      if (reason === undefined && token !== this.#maintenanceToken) await this.#restartMaintenance();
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

  /** Stops maintaining the entry without removing it, because another process has replaced it. */
  abandon(): Promise<void> {
    this.#isRegistered = false;
    this.#left.clear();
    return this.deregister();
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
      await this.link.sleepUntilTokenChange(this.#tokens.get(this.#at), pauseMs, signal);
      if (signal.aborted) return;
      try {
        await this.#confirm(work);
        notify(() => this.options.onContact?.());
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

  /**
   * Runs `work`. Registers the service again if the token has changed, or if its agent has lost it or stays
   * unreachable.
   */
  async #confirm(work: () => Promise<void>): Promise<void> {
    if (this.#isAgentLost) await this.#change(() => this.#move());
    if (await this.#hasStaleToken(this.#at)) await this.#change(() => this.#renewToken(this.#at));
    try {
      await work();
    } catch (error) {
      if (toFault(error).code !== 'not_found') throw error;
      await this.#change(() => this.#register());
    }
    void this.#nodeNames?.checkIfDue(this.#at);
    // A retry may have returned to an agent that an earlier attempt left.
    this.#left.delete(this.#at);
    for (const at of this.#left)
      void this.#deregisterAt(at).then(
        () => this.#left.delete(at),
        () => undefined,
      );
  }

  /** The number of agents that may hold the entry. A node check describes one node, so it cannot move. */
  get #agents(): number {
    return this.#entry.kind === 'service' ? this.link.urls.length : 1;
  }

  /** True if the service should move to another agent. */
  get #isAgentLost(): boolean {
    const { moveAfterMs = MOVE_AFTER_MS } = this.options;
    const nowMs = this.link.clock.monotonicMs();
    return this.#agents > 1 && nowMs - (this.#silentSinceMs ?? nowMs) > moveAfterMs;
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
    await this.#registerAt(this.#at, this.#maintenance === undefined);
    this.#isRegistered = true;
    void this.#nodeNames?.check(this.#at);
    this.#silentSinceMs = undefined;
    // Set maintenance before health, or the service would briefly be discoverable.
    if (this.#maintenance !== undefined) await this.#sendMaintenance(this.#maintenance);
    await Promise.all(this.#ttlChecks.map(([id]) => this.#report(id)));
  }

  async #registerAt(at: number, replacesChecks: boolean): Promise<void> {
    // If the token changes before the request, the only effect is one more registration.
    const token = await this.link.token();
    await this.link.write(this.#entry.register(replacesChecks), { at });
    this.#tokens.set(at, token);
  }

  async #hasStaleToken(at: number): Promise<boolean> {
    return this.#tokens.has(at) && this.#tokens.get(at) !== (await this.link.token());
  }

  /** Gives an agent the current token. The checks keep their status, and maintenance continues. */
  async #renewToken(at: number): Promise<void> {
    if (await this.#hasStaleToken(at)) await this.#registerAt(at, false);
  }

  /** Maintenance is a check that keeps its own token, without which the agent cannot remove it. */
  async #restartMaintenance(): Promise<void> {
    await this.#sendMaintenance(undefined);
    await this.#sendMaintenance(this.#maintenance);
  }

  async #verifyRegistered(): Promise<void> {
    await this.link.ask(this.#entry.verify, { at: this.#at });
  }

  async #report(id: string): Promise<void> {
    const { status, output } = this.#healths.get(id) as Health;
    const body = { Status: status, Output: output };
    await this.#write(byPath({ method: 'PUT', path: `/agent/check/update/${encodeURIComponent(id)}`, body }));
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
    const request = { id: this.id, enable: reason !== undefined, reason };
    await this.#write(({ agent }, common) => agent.service.maintenance({ ...request, ...common }));
  }

  /** Newer versions of Consul respond with 404 if the agent does not have the entry. */
  async #deregisterAt(at: number): Promise<void> {
    await this.#renewToken(at);
    await this.link.write(this.#entry.deregister, { at }).catch((error: unknown) => {
      if (toFault(error).code !== 'not_found') throw error;
    });
  }

  async #write(send: Send): Promise<void> {
    await this.link.write(send, { at: this.#at });
  }
}
