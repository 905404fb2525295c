/** The addresses of a service, for clients that do their own load balancing. */
import { sleep, type Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { Consul } from '../consul.ts';
import type { ConsulOptions } from '../link/consul-options.ts';
import type { ReadinessChecks } from './report-denial.ts';
import type { ServiceGroup } from './service-group.ts';

export interface ServiceAddressesOptions {
  /** Static `host:port` addresses. If set, Consul is not queried. */
  readonly given?: readonly string[] | undefined;
  /** Connection options, if Consul is used. */
  readonly consul?: ConsulOptions | undefined;
  readonly service: string;
  /** Addresses to use while Consul has returned none. */
  readonly fallback: readonly string[];
  /** Gets the check `discovery`, degraded, while Consul denies the listing. */
  readonly readiness?: ReadinessChecks;
  /** Called each time that Consul denies the listing. */
  readonly onDenied?: (fault: Fault) => void;
}

/** Limits the startup wait, so that a process can start while Consul is down. */
const WAIT_MS = 5_000;
const RETRY_MS = 1_000;
const CHECK = 'discovery';

export class ServiceAddresses {
  readonly #end = new AbortController();
  #group: ServiceGroup | undefined;

  private constructor(
    private readonly options: ServiceAddressesOptions,
    private readonly consul: Consul | undefined,
  ) {}

  /** Resolves after Consul's first response, if Consul is used, and after five seconds at the latest. */
  static async open(options: ServiceAddressesOptions): Promise<ServiceAddresses> {
    const { given, consul: where } = options;
    const consul = given === undefined && where !== undefined ? new Consul(where) : undefined;
    const addresses = new ServiceAddresses(options, consul);
    if (consul === undefined) return addresses;
    const following = new Promise<void>((resolve) => void addresses.#follow(consul, resolve));
    const answered = new AbortController();
    await Promise.race([following, sleep(systemClock, WAIT_MS, answered.signal)]);
    answered.abort();
    return addresses;
  }

  /** Returns the current addresses. The function is bound, so it can be passed as a callback. */
  readonly list = (): readonly string[] => {
    const { given, fallback } = this.options;
    const found = this.#group?.instances ?? [];
    return given ?? (found.length > 0 ? found.map(formatHostPort) : fallback);
  };

  /** False while Consul is used but has returned no address; {@link list} then returns the fallback. */
  get areKnown(): boolean {
    return (
      this.options.given !== undefined ||
      this.consul === undefined ||
      (this.#group?.instances ?? []).length > 0
    );
  }

  async close(): Promise<void> {
    this.#end.abort();
    this.#group?.close();
    await this.consul?.close();
  }

  /** Retries a refused query until it succeeds, because an operator can grant the access at any time. */
  async #follow({ discovery }: Consul, onAttempt: () => void): Promise<void> {
    const { service, readiness, onDenied } = this.options;
    const { signal } = this.#end;
    const onFault = (fault: Fault): void => {
      if (fault.code !== 'permission_denied') return;
      readiness?.set(CHECK, 'degraded', fault.detail);
      onDenied?.(fault);
    };
    const onContact = (): void => readiness?.clear(CHECK);
    while (!signal.aborted) {
      this.#group = await discovery.follow(service, { onFault, onContact }).catch(() => undefined);
      onAttempt();
      if (this.#group !== undefined) return;
      await sleep(systemClock, RETRY_MS, signal);
    }
  }
}

function formatHostPort({ address, port }: { readonly address: string; readonly port: number }): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}
