/**
 * The instances of a service as they are now, and a balancer over them.
 *
 * 1. An instance gets no more calls as soon as Consul tells that it is critical.
 * 2. Of several data centers the first one is used that answers and has instances; when an earlier one has
 *    some again, it is that one.
 * 3. When nothing is left the last good instances are used: they may work still, and no others would.
 *
 * Tested by libs/consul-client/src/service/services.suite.ts.
 */
import { Fault } from '@ringwatch/kernel';
import { Balancer, type BalancerOptions, type CallOptions } from '../balance/balancer.ts';
import type { ConsulWatches } from '../watch/consul-watches.ts';
import type { InstanceSelection, ServiceInstance } from './instance.ts';

export interface ServiceGroupOptions extends Omit<InstanceSelection, 'dataCenter'>, BalancerOptions {
  readonly dataCenters?: readonly string[];
  /** Consul did not answer, or not what was asked; it is asked again. */
  readonly onFault?: (fault: Fault) => void;
  /** Consul responded to a query, with or without changes. */
  readonly onContact?: () => void;
}

/** A data center that did not answer so often in a row is passed over. */
const FAILURES_MAX = 3;

/** A data center, as far as it is known. */
interface Place {
  /** Undefined before it has answered. */
  instances: readonly ServiceInstance[] | undefined;
  failures: number;
}

export class ServiceGroup {
  /** Resolves when it is known which instances are used; rejects for what only the caller can change. */
  readonly ready: Promise<void>;
  readonly #balancer: Balancer;
  readonly #places: readonly Place[];
  readonly #end = new AbortController();
  readonly #onFault: ServiceGroupOptions['onFault'];
  readonly #onContact: ServiceGroupOptions['onContact'];
  #instances: readonly ServiceInstance[] = [];
  #isStale = false;
  #settle!: { readonly isReady: () => void; readonly failed: (fault: Fault) => void };

  constructor(
    watches: ConsulWatches,
    service: string,
    options: ServiceGroupOptions,
    private readonly onEnd: (group: ServiceGroup) => void,
  ) {
    const { dataCenters = [undefined], tags, meta, filter, health, near } = options;
    this.#balancer = new Balancer(options);
    this.ready = new Promise((isReady, failed) => (this.#settle = { isReady, failed }));
    this.ready.catch(() => undefined); // It may be that no one waits for it.
    this.#onFault = options.onFault;
    this.#onContact = options.onContact;
    const selection = Object.fromEntries(
      Object.entries({ tags, meta, filter, health, near }).filter(([, value]) => value !== undefined),
    ) as InstanceSelection;
    this.#places = dataCenters.map(() => ({ instances: undefined, failures: 0 }));
    for (const [i, dataCenter] of dataCenters.entries()) {
      const place = this.#places[i] as Place;
      void this.#follow(watches, service, { ...selection, ...(dataCenter && { dataCenter }) }, place);
    }
  }

  /** Those that calls go to. */
  get instances(): readonly ServiceInstance[] {
    return this.#instances;
  }

  /** True while Consul has none, and the last good ones are used. */
  get isStale(): boolean {
    return this.#isStale;
  }

  /** See {@link Balancer.pick}. */
  pick(key?: string): ServiceInstance {
    return this.#balancer.pick(key);
  }

  /** See {@link Balancer.call}. */
  call<T>(work: (instance: ServiceInstance) => Promise<T>, options?: CallOptions): Promise<T> {
    return this.#balancer.call(work, options);
  }

  close(): void {
    this.onEnd(this);
    this.#end.abort();
    this.#balancer.close();
  }

  async #follow(
    watches: ConsulWatches,
    service: string,
    selection: InstanceSelection,
    place: Place,
  ): Promise<void> {
    const { signal } = this.#end;
    const onFault = (fault: Fault): void => {
      if (!fault.retryable) this.#settle.failed(fault);
      this.#onFault?.(fault);
      if (++place.failures === FAILURES_MAX) this.#choose();
    };
    const onContact = (): void => {
      const wasLost = place.failures >= FAILURES_MAX;
      place.failures = 0;
      if (wasLost) this.#choose();
      this.#onContact?.();
    };
    try {
      for await (const { value } of watches.service(service, selection, { signal, onFault, onContact })) {
        place.instances = value;
        this.#choose();
      }
    } catch {
      // Told by `onFault`. Another data center may have what is wanted.
      place.failures = FAILURES_MAX;
      this.#choose();
    }
    this.#settle.failed(new Fault('unavailable', 'it was closed', { reason: 'consul_closed' }));
  }

  #choose(): void {
    for (const { instances, failures } of this.#places) {
      if (failures >= FAILURES_MAX || instances?.length === 0) continue;
      // It may be the one.
      if (instances === undefined) return;
      this.#isStale = false;
      if (instances !== this.#instances) this.#balancer.update(instances);
      this.#instances = instances;
      this.#settle.isReady();
      return;
    }
    this.#isStale = this.#instances.length > 0;
    this.#settle.isReady();
  }
}
