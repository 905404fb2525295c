/** Combines the brokers' views of their back ends. */
import type { Backend, BrokerEvidence } from './evidence.ts';

export interface BackendState extends Omit<Backend, 'isUp'> {
  readonly reachableFrom: readonly string[];
  readonly unreachableFrom: readonly string[];
}

const USES: Readonly<Record<Backend['use'], string>> = {
  history: 'history',
  configuration: 'configuration',
  copy: 'configuration copy',
  'config-sync': 'configuration API',
};

const KINDS: Readonly<Record<Backend['kind'], string>> = {
  embedded: 'embedded store',
  redis: 'Redis',
  consul: 'Consul',
  s3: 'bucket',
  'config-sync': 'config-sync',
};

/** Returns each back end once. Brokers may reach it at different addresses, as with local Consul agents. */
export function mergeBackends(brokers: readonly BrokerEvidence[]): BackendState[] {
  const merged = new Map<string, BackendState>();
  for (const { name: broker, status } of brokers) {
    for (const { isUp, ...backend } of status?.backends ?? []) {
      const key = `${backend.use} ${backend.kind} ${backend.name}`;
      const known = merged.get(key) ?? { ...backend, reachableFrom: [], unreachableFrom: [] };
      const primaries = new Set([...(known.primaries ?? []), ...(backend.primaries ?? [])]);
      merged.set(key, {
        ...known,
        address: isUp === false ? backend.address : known.address,
        primaries: [...primaries].toSorted(),
        reachableFrom: isUp === true ? [...known.reachableFrom, broker] : known.reachableFrom,
        unreachableFrom: isUp === false ? [...known.unreachableFrom, broker] : known.unreachableFrom,
      });
    }
  }
  return [...merged.values()];
}

/** Returns one line for each back end, such as `history: Redis at URL, primary HOST:PORT, reachable`. */
export function describeBackends(brokers: readonly BrokerEvidence[]): string[] {
  return mergeBackends(brokers).map((backend) => {
    const { use, primaries = [], reachableFrom, unreachableFrom } = backend;
    const parts = [nameBackend(backend)];
    if (primaries.length > 0)
      parts.push(`${primaries.length === 1 ? 'primary' : 'primaries'} ${primaries.join(' ')}`);
    if (unreachableFrom.length > 0) parts.push(`unreachable from ${unreachableFrom.join(', ')}`);
    else if (reachableFrom.length > 0) parts.push('reachable');
    return `${USES[use] ?? use}: ${parts.join(', ')}`;
  });
}

/** A newer broker may know further kinds. */
export function nameBackend({ kind, name, address }: BackendState): string {
  return [KINDS[kind] ?? kind, name, address && `at ${address}`].filter(Boolean).join(' ');
}

/** Reduces a Redis URL, or Consul URLs that commas separate, to the schemes, hosts and ports. */
export function withoutCredentials(urls: string): string {
  const reduced = urls.split(/,\s*(?=https?:\/\/)/i).map((url) => {
    const [, scheme = '', authority = ''] = /^\s*([\w-]+:\/\/)([^/?#]*)/.exec(url) ?? [];
    return scheme + authority.slice(authority.lastIndexOf('@') + 1);
  });
  return reduced.join(',');
}
