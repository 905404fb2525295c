/**
 * Keeps one Consul service for each storage address, and feeds its TTL check with probe results.
 *
 * 1. The agent's service list is the only record of past registrations. Comparing it with the documents
 *    removes the services of documents that were deleted while config-sync was down, and restores the
 *    services that Consul lost.
 * 2. Only services with our metadata are removed, and only when their document is known to have changed.
 * 3. Services stay registered when config-sync stops, so that a restart does not interrupt discovery.
 * 4. A service is registered again when the ACL token may have changed. Its TTL check is fed meanwhile.
 */
import type { Health } from '@ringwatch/consul-client';
import type { RegisteredService, ServiceRegistry } from '@ringwatch/consul-client/internal';
import { alignedDelayMs, Semaphore, sleep, toFault, type Clock } from '@ringwatch/kernel';
import { abbreviateList } from '../source-status.ts';
import { Wakeup } from '../wakeup.ts';
import type { FollowedDocuments } from './followed-documents.ts';
import { probeEndpoint, type Probe } from './probe.ts';
import { ProbeSchedule, type ProbedEndpoint } from './probe-schedule.ts';
import {
  CHECK_TTL_MS,
  FAMILY_META,
  KEY_META,
  STORAGE_FAMILIES,
  storageServices,
  type StorageService,
} from './storage-services.ts';

const TICK_MS = 1_000;
/** The minimum pause between passes, which batches bursts of changes. */
const BATCH_MS = 50;
const LIST_INTERVAL_MS = 10_000;
const REPORT_INTERVAL_MS = CHECK_TTL_MS / 3;
const REQUESTS_MAX = 8;
/** Limit on the updates of one pass, so that a status change never waits behind thousands of them. */
const PASS_UPDATES_MAX = 256;
/** The same limit for registrations and for removals, which take an agent much longer. */
const PASS_REGISTRATIONS_MAX = 16;

export interface StorageDiscoveryOptions {
  readonly documents: FollowedDocuments;
  readonly registry: Pick<ServiceRegistry, 'list' | 'withStaleToken' | 'register' | 'report' | 'deregister'>;
  /** Services beyond this number are not registered, and are reported as a problem. */
  readonly servicesMax: number;
  readonly clock: Clock;
  readonly probe?: Probe;
}

interface Instance {
  readonly definition: StorageService['definition'];
  readonly probed: ProbedEndpoint;
  /** The status that Consul last accepted. */
  reported?: Health['status'] | undefined;
  /** Monotonic time of the next TTL refresh, or of the next attempt after a refusal. */
  dueAtMs: number;
  refusal?: string | undefined;
}

export class StorageDiscovery {
  readonly #options: StorageDiscoveryOptions;
  readonly #wakeup: Wakeup;
  readonly #probes: ProbeSchedule;
  readonly #requests = new Semaphore(REQUESTS_MAX);
  #instances = new Map<string, Instance>();
  /** The metadata of our services at the agent, by service ID. */
  #registered = new Map<string, RegisteredService['meta']>();
  #listedAtMs: number | undefined;
  #hasChanged = true;
  #skipped: readonly string[] = [];
  #fault: string | undefined;

  constructor(options: StorageDiscoveryOptions) {
    this.#options = options;
    this.#wakeup = new Wakeup(options.clock);
    this.#probes = new ProbeSchedule(options.probe ?? probeEndpoint, options.clock, () =>
      this.#wakeup.wake(),
    );
  }

  /** Why some storages are not registered as they should be. An unhealthy storage is not a problem. */
  get problem(): string | undefined {
    const problems = [...this.#skipped];
    if (this.#fault !== undefined && this.#instances.size + this.#registered.size > 0)
      problems.push(`cannot update the storage services: ${this.#fault}`);
    const refused = [...this.#instances.values()].filter(({ refusal }) => refusal !== undefined);
    if (refused.length > 0) {
      const names = abbreviateList([...new Set(refused.map(({ definition }) => definition.name))]);
      problems.push(`cannot register ${names}: ${refused[0]?.refusal}`);
    }
    return problems.length === 0 ? undefined : problems.join('; ');
  }

  /** Runs until `signal` aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { documents, clock } = this.#options;
    const unsubscribe = documents.onChange(({ family }) => {
      if (!STORAGE_FAMILIES.some((one) => one === family)) return;
      this.#hasChanged = true;
      this.#wakeup.wake();
    });
    while (!signal.aborted) {
      try {
        await this.#pass(signal);
        this.#fault = undefined;
      } catch (error) {
        this.#fault = toFault(error).detail;
        await sleep(clock, TICK_MS, signal);
      }
      await this.#wakeup.wait(alignedDelayMs(clock, TICK_MS), signal);
      if (this.#hasChanged) await sleep(clock, BATCH_MS, signal);
    }
    unsubscribe();
    this.#probes.close();
  }

  async #pass(signal: AbortSignal): Promise<void> {
    if (this.#hasChanged) this.#readDocuments();
    this.#probes.startDue();
    await this.#listIfDue(signal);
    const staleIds = await this.#options.registry.withStaleToken(this.#registered.keys());
    const { updates, missing, stale } = this.#dueInstances(staleIds);
    const registrations = new Set([...missing, ...stale].slice(0, PASS_REGISTRATIONS_MAX));
    const due = new Set([...updates.slice(0, PASS_UPDATES_MAX), ...registrations]);
    const obsolete = [...this.#registered].filter(([id]) => !this.#instances.has(id));
    const hasBacklog =
      updates.length > PASS_UPDATES_MAX ||
      missing.length + stale.length > PASS_REGISTRATIONS_MAX ||
      obsolete.length > PASS_REGISTRATIONS_MAX;
    if (hasBacklog) this.#wakeup.wake();
    await this.#runAll([
      ...Array.from(due, (instance) => () => this.#update(instance, registrations.has(instance), signal)),
      ...obsolete.slice(0, PASS_REGISTRATIONS_MAX).map(
        ([id, meta]) =>
          () =>
            this.#remove(id, meta, signal),
      ),
    ]);
  }

  #readDocuments(): void {
    this.#hasChanged = false;
    const { documents, servicesMax } = this.#options;
    const { services, invalid } = storageServices(documents);
    const kept = services.slice(0, servicesMax);
    const endpoints = this.#probes.follow(kept.map(({ endpoint }) => endpoint));
    const previous = this.#instances;
    this.#instances = new Map(
      kept.map(({ definition }, i) => {
        const probed = endpoints[i] as ProbedEndpoint;
        return [definition.id, { dueAtMs: -Infinity, ...previous.get(definition.id), definition, probed }];
      }),
    );
    const excess = services.length - kept.length;
    this.#skipped = [
      ...(invalid.length > 0 ? [`no valid host and port in ${abbreviateList(invalid)}`] : []),
      ...(excess > 0 ? [`${excess} storage services are not registered (limit ${servicesMax})`] : []),
    ];
  }

  /** Without storages, the agent is listed only once. */
  async #listIfDue(signal: AbortSignal): Promise<void> {
    const { registry, clock } = this.#options;
    const isIdle = this.#instances.size + this.#registered.size === 0;
    const nowMs = clock.monotonicMs();
    if (this.#listedAtMs !== undefined && (isIdle || nowMs - this.#listedAtMs < LIST_INTERVAL_MS)) return;
    const ours = (await registry.list(signal)).filter(({ meta }) => meta[FAMILY_META] !== undefined);
    this.#registered = new Map(ours.map(({ id, meta }) => [id, meta]));
    this.#listedAtMs = nowMs;
  }

  /** Returns the instances that need a request. In `updates`, status changes precede TTL refreshes. */
  #dueInstances(staleIds: ReadonlySet<string>): Record<'updates' | 'missing' | 'stale', Instance[]> {
    const nowMs = this.#options.clock.monotonicMs();
    const [changed, expiring, missing]: [Instance[], Instance[], Instance[]] = [[], [], []];
    const stale: Instance[] = [];
    for (const [id, instance] of this.#instances) {
      const { probed, reported, dueAtMs, refusal } = instance;
      if (probed.health === undefined || (refusal !== undefined && dueAtMs > nowMs)) continue;
      if (staleIds.has(id)) stale.push(instance);
      if (!this.#registered.has(id)) missing.push(instance);
      else if (probed.health.status !== reported) changed.push(instance);
      else if (dueAtMs <= nowMs) expiring.push(instance);
    }
    return { updates: [...changed, ...expiring.sort((a, b) => a.dueAtMs - b.dueAtMs)], missing, stale };
  }

  /** Runs the requests with bounded concurrency. The first failure skips the queued requests. */
  async #runAll(requests: readonly (() => Promise<void>)[]): Promise<void> {
    const failures: unknown[] = [];
    const attempt = async (request: () => Promise<void>): Promise<void> => {
      if (failures.length === 0) await request().catch((error: unknown) => failures.push(error));
    };
    await Promise.all(requests.map((request) => this.#requests.run(() => attempt(request))));
    if (failures.length > 0) throw toFault(failures[0]);
  }

  async #update(instance: Instance, registers: boolean, signal: AbortSignal): Promise<void> {
    const { registry, clock } = this.#options;
    const { definition } = instance;
    try {
      if (registers) {
        instance.reported = undefined;
        await registry.register(definition, signal);
        this.#registered.set(definition.id, definition.meta ?? {});
      }
      const health = instance.probed.health as Health;
      await registry.report(definition, health, signal);
      instance.reported = health.status;
      instance.refusal = undefined;
    } catch (error) {
      const { code, detail } = toFault(error);
      if (code === 'unavailable' || code === 'cancelled') throw error;
      const remedy = code === 'permission_denied' ? '; grant write on service_prefix "storage-"' : '';
      if (code === 'not_found') this.#registered.delete(definition.id);
      else instance.refusal = detail + remedy;
    }
    instance.dueAtMs = clock.monotonicMs() + REPORT_INTERVAL_MS;
  }

  async #remove(id: string, meta: RegisteredService['meta'], signal: AbortSignal): Promise<void> {
    const { documents, registry } = this.#options;
    const family = STORAGE_FAMILIES.find((one) => one === meta[FAMILY_META]);
    const key = meta[KEY_META];
    if (family !== undefined && key !== undefined) {
      const isKnown = documents.get(family, key).value !== undefined;
      // The document may have arrived during this pass. The next pass decides.
      if (isKnown && this.#hasChanged) return;
      if (isKnown || (await documents.isAbsent(family, key))) {
        await registry.deregister(id, signal).catch((error: unknown) => {
          if (toFault(error).code !== 'not_found') throw error;
        });
      }
    }
    // A service that was kept is examined again after the next listing.
    this.#registered.delete(id);
  }
}
