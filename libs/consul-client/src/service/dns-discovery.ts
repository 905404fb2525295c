/**
 * Finds instances through Consul DNS, for networks where the HTTP API is unreachable. DNS returns neither
 * tags nor metadata, and an agent with default settings returns at most three instances.
 */
import { Resolver } from 'node:dns/promises';
import { checkIntegers, Fault, TIMER_MAX_MS } from '@ringwatch/kernel';

/** Number of records in a UDP response, unless `enable_truncate` lets the resolver retry over TCP. */
const SAMPLE = 3;
const TIMEOUT_MS = 2_000;

export interface DnsDiscoveryOptions {
  /** Address of the DNS server, such as `127.0.0.1:8600`. */
  readonly server: string;
  /** Default `consul`. */
  readonly domain?: string;
  /** Timeout of a whole `find` in milliseconds. Default 2,000. */
  readonly timeoutMs?: number;
}

export interface DnsInstance {
  /** An IP address, or the host name with which the instance or its node was registered. */
  readonly address: string;
  readonly port: number;
  readonly weight: number;
}

export class DnsDiscovery {
  readonly #options: Required<DnsDiscoveryOptions>;
  readonly #running = new Set<Resolver>();

  /** @throws {Fault} `invalid_argument` for an invalid server address. */
  constructor({ server, domain = 'consul', timeoutMs = TIMEOUT_MS }: DnsDiscoveryOptions) {
    checkIntegers({ timeoutMs }, { timeoutMs: { min: 1, max: TIMER_MAX_MS } });
    this.#options = { server, domain, timeoutMs };
    resolverOf(this.#options);
  }

  /**
   * Finds the healthy instances of a service. An empty list is not a fault.
   * @returns `isSample` is true if the list may be incomplete.
   * @throws {Fault} `unavailable`.
   */
  async find(
    service: string,
    { tag, dataCenter }: { readonly tag?: string; readonly dataCenter?: string } = {},
  ): Promise<{ readonly instances: readonly DnsInstance[]; readonly isSample: boolean }> {
    const { domain, timeoutMs } = this.#options;
    const resolver = resolverOf(this.#options);
    this.#running.add(resolver);
    const timer = setTimeout(() => resolver.cancel(), timeoutMs);
    try {
      const labels = [tag, service, 'service', dataCenter, domain].filter((label) => label !== undefined);
      const records = await ask(() => resolver.resolveSrv(labels.join('.')));
      const found = records.map(async ({ name, port, weight }) => {
        const address = await addressOf(resolver, name, domain);
        return address === undefined ? [] : [{ address, port, weight }];
      });
      return { instances: (await Promise.all(found)).flat(), isSample: records.length === SAMPLE };
    } finally {
      clearTimeout(timer);
      this.#running.delete(resolver);
    }
  }

  /** Cancels in-flight queries. */
  close(): void {
    for (const resolver of this.#running) resolver.cancel();
  }
}

/** Resolves the target of an SRV record. */
async function addressOf(resolver: Resolver, target: string, domain: string): Promise<string | undefined> {
  const name = `${target.toLowerCase()}.`;
  // Consul is authoritative only for its domain. Under `alt_domain`, targets may still end in `consul`.
  const domains = [domain.toLowerCase().replace(/\.$/, ''), 'consul'];
  if (!domains.some((own) => name.endsWith(`.${own}.`))) return target;
  const [v4] = await ask(() => resolver.resolve4(target));
  const [address] = v4 === undefined ? await ask(() => resolver.resolve6(target)) : [v4];
  if (address !== undefined) return address;
  // A node whose address is a host name has only a CNAME record, and Consul ignores queries of that type.
  const records = await ask(() => resolver.resolveAny(target));
  return records.find((record) => record.type === 'CNAME')?.value;
}

function resolverOf({ server, timeoutMs }: Required<DnsDiscoveryOptions>): Resolver {
  const resolver = new Resolver({ timeout: timeoutMs, tries: 1 });
  try {
    resolver.setServers([server]);
    return resolver;
  } catch (cause) {
    throw new Fault('invalid_argument', `invalid DNS server address ${server}: expected IP or IP:port`, {
      cause,
    });
  }
}

async function ask<T>(request: () => Promise<readonly T[]>): Promise<readonly T[]> {
  try {
    return await request();
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === 'ENOTFOUND' || code === 'ENODATA') return [];
    throw new Fault('unavailable', `Consul DNS query failed: ${code}`, { cause, reason: 'dns_failed' });
  }
}
