/**
 * The current instances of a service, with a load balancer over them.
 *
 * 1. An instance gets no more calls once Consul reports it as critical.
 * 2. The first data center that responds and has instances is used. The group fails back when an earlier
 *    data center has instances again.
 * 3. When no instance is left, the last good instances are used, because they may still work.
 *
 * Tested by libs/consul-client/src/service/services.suite.ts.
 */
import { Fault } from '@ringwatch/kernel';
import { Balancer, type BalancerOptions, type CallOptions } from '../balance/balancer.ts';
import type { ConsulWatches } from '../watch/consul-watches.ts';
import type { InstanceSelection, ServiceInstance } from './instance.ts';

export interface ServiceGroupOptions extends Omit<InstanceSelection, 'dataCenter'>, BalancerOptions {
  readonly dataCenters?: readonly string[];
  /** Called when a query to Consul fails. The query is retried. */
  readonly onFault?: (fault: Fault) => void;
  /** Called after every successful query, whether or not anything changed. */
  readonly onContact?: () => void;
}

/** A data center is skipped after this many consecutive failures. */
const FAILURES_MAX = 3;

/** The last known state of a data center. */
interface DataCenterState {
  /** Undefined until the first response. */
  instances: readonly ServiceInstance[] | undefined;
  failures: number;
}

export class ServiceGroup {
  /** Resolves once the initial instances are known. Rejects with a non-retryable fault. */
  readonly ready: Promise<void>;
  readonly #balancer: Balancer;
  readonly #dataCenterStates: readonly DataCenterState[];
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
    const { dataCenters = [undefined], tags, meta, filter, health, near, allowsHiddenNodes } = options;
    this.#balancer = new Balancer(options);
    this.ready = new Promise((isReady, failed) => (this.#settle = { isReady, failed }));
    this.ready.catch(() => undefined); // The promise may never be awaited.
    this.#onFault = options.onFault;
    this.#onContact = options.onContact;
    const selection = Object.fromEntries(
      Object.entries({ tags, meta, filter, health, near, allowsHiddenNodes }).filter(
        ([, value]) => value !== undefined,
      ),
    ) as InstanceSelection;
    this.#dataCenterStates = dataCenters.map(() => ({ instances: undefined, failures: 0 }));
    for (const [i, dataCenter] of dataCenters.entries()) {
      const dataCenterState = this.#dataCenterStates[i] as DataCenterState;
      void this.#follow(
        watches,
        service,
        { ...selection, ...(dataCenter && { dataCenter }) },
        dataCenterState,
      );
    }
  }

  /** The instances that currently get calls. */
  get instances(): readonly ServiceInstance[] {
    return this.#instances;
  }

  /** True while Consul lists no instance and the last good instances are used. */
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
    dataCenterState: DataCenterState,
  ): Promise<void> {
    const { signal } = this.#end;
    const onFault = (fault: Fault): void => {
      if (!fault.retryable) this.#settle.failed(fault);
      this.#onFault?.(fault);
      if (++dataCenterState.failures === FAILURES_MAX) this.#choose();
    };
    const onContact = (): void => {
      const wasLost = dataCenterState.failures >= FAILURES_MAX;
      dataCenterState.failures = 0;
      if (wasLost) this.#choose();
      this.#onContact?.();
    };
    try {
      for await (const { value } of watches.service(service, selection, { signal, onFault, onContact })) {
        dataCenterState.instances = value;
        this.#choose();
      }
    } catch {
      // `onFault` has reported the error. Another data center may have instances.
      dataCenterState.failures = FAILURES_MAX;
      this.#choose();
    }
    this.#settle.failed(new Fault('unavailable', 'the service group is closed', { reason: 'consul_closed' }));
  }

  #choose(): void {
    for (const { instances, failures } of this.#dataCenterStates) {
      if (failures >= FAILURES_MAX || instances?.length === 0) continue;
      // This data center is preferred and has not responded yet.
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
