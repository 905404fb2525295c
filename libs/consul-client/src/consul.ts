/** A Consul client: KV, watches, locks, services, discovery and agent calls over shared connections. */
import { ConsulAgent } from './consul-agent.ts';
import { ConsulKv } from './kv/consul-kv.ts';
import { ConsulLink } from './link/consul-link.ts';
import type { ConsulOptions } from './link/consul-options.ts';
import { ConsulLocks } from './lock/consul-locks.ts';
import { ConsulDiscovery } from './service/consul-discovery.ts';
import { ConsulServices } from './service/consul-services.ts';
import { ConsulWatches } from './watch/consul-watches.ts';

export class Consul {
  readonly kv: ConsulKv;
  readonly watches: ConsulWatches;
  readonly locks: ConsulLocks;
  readonly services: ConsulServices;
  readonly discovery: ConsulDiscovery;
  readonly agent: ConsulAgent;
  readonly #link: ConsulLink;

  /**
   * Connects on the first request.
   * @throws {Fault} `invalid_argument` for an invalid URL.
   */
  constructor(options: ConsulOptions) {
    this.#link = new ConsulLink(options);
    this.kv = new ConsulKv(this.#link);
    this.watches = new ConsulWatches(this.#link);
    this.locks = new ConsulLocks(this.#link);
    this.services = new ConsulServices(this.#link);
    this.discovery = new ConsulDiscovery(this.#link);
    this.agent = new ConsulAgent(this.#link);
  }

  /** Deregisters the client's services, releases its locks, and closes all watches and connections. */
  async close(): Promise<void> {
    this.watches.close();
    this.discovery.close();
    await Promise.all([this.services.close(), this.locks.close()]);
    this.#link.close();
  }
}
