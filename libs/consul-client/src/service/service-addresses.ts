/** The addresses of a service, for clients that do their own load balancing. */
import { sleep, type Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { Consul } from '../consul.ts';
import type { ConsulOptions } from '../link/consul-options.ts';
import { AddressSelection } from './address-selection.ts';
import type { ReadinessChecks } from './report-denial.ts';
import { SavedAddresses, type AddressFile } from './saved-addresses.ts';

export interface ServiceAddressesOptions {
  /** Static `host:port` addresses. If set, Consul is not queried. */
  readonly given?: readonly string[] | undefined;
  /** Connection options, if Consul is used. */
  readonly consul?: ConsulOptions | undefined;
  readonly service: string;
  /** Addresses to use while Consul has returned none. */
  readonly fallback: readonly string[];
  /** Keeps the addresses across a restart. */
  readonly file?: AddressFile;
  /** How long an instance stays listed after it has become critical. Default 0. */
  readonly criticalGraceMs?: number;
  /** Gets the check `discovery`, degraded, while Consul denies the listing. */
  readonly readiness?: ReadinessChecks;
  /** Called each time that Consul denies the listing. */
  readonly onDenied?: (fault: Fault) => void;
}

/** Limits the startup wait, so that a process can start while Consul is down. */
const WAIT_MS = 5_000;
const RETRY_MS = 1_000;
/** Consul counts as down after this many consecutive failures. */
const FAILURES_MAX = 3;
const CHECK = 'discovery';

export class ServiceAddresses {
  readonly #end = new AbortController();
  readonly #saved: SavedAddresses;
  readonly #selection: AddressSelection;
  #failures = 0;

  private constructor(
    private readonly options: ServiceAddressesOptions,
    private readonly consul: Consul | undefined,
  ) {
    const file = consul === undefined ? undefined : options.file;
    this.#saved = new SavedAddresses(options.consul?.url ?? '', file);
    this.#selection = new AddressSelection(this.#saved, systemClock, options.criticalGraceMs ?? 0);
  }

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

  /**
   * Returns the usable instances, or all known instances if none is usable or Consul is down. The function is
   * bound, so it can be passed as a callback.
   */
  readonly list = (): readonly string[] => {
    const { given, fallback } = this.options;
    const found = this.#selection.list(this.#failures < FAILURES_MAX);
    return given ?? (found.length > 0 ? found : fallback);
  };

  /** False while Consul is used but no address is known; {@link list} then returns the fallback. */
  get areKnown(): boolean {
    return this.options.given !== undefined || this.consul === undefined || this.#saved.current.length > 0;
  }

  async close(): Promise<void> {
    this.#end.abort();
    await this.consul?.close();
    await this.#saved.flush();
  }

  /** Retries a refused query until it succeeds, because an operator can grant the access at any time. */
  async #follow({ watches }: Consul, onAttempt: () => void): Promise<void> {
    const { service, readiness, onDenied } = this.options;
    const { signal } = this.#end;
    const onFault = (fault: Fault): void => {
      this.#failures++;
      if (!fault.retryable || this.#failures >= FAILURES_MAX) onAttempt();
      if (fault.code !== 'permission_denied') return;
      readiness?.set(CHECK, 'degraded', fault.detail);
      onDenied?.(fault);
    };
    const onContact = (): void => {
      this.#failures = 0;
      readiness?.clear(CHECK);
      this.#saved.update(this.#saved.current); // Repeats a write that has failed.
    };
    while (!signal.aborted) {
      try {
        const states = watches.service(service, { health: 'any' }, { signal, onFault, onContact });
        for await (const { value } of states) {
          this.#selection.update(value);
          onAttempt();
        }
      } catch {
        onAttempt(); // `onFault` has handled the cause.
      }
      await sleep(systemClock, RETRY_MS, signal);
    }
  }
}
