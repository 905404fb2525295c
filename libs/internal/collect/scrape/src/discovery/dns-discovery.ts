/** `dns_sd_configs`: the records of one name. */
import { Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { formatHostPort } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { metaLabels, pollTargets, type DiscoveryContext, type LabelValues } from './polling.ts';

export const RECORD_TYPES = ['SRV', 'A', 'AAAA', 'MX', 'NS'] as const;

export interface DnsDiscovery {
  readonly kind: 'dns';
  readonly name: string;
  readonly type: (typeof RECORD_TYPES)[number];
  /** Unused for SRV records. */
  readonly port: number;
  readonly refreshMs: number;
}

export function discoverDns(
  config: DnsDiscovery,
  context: DiscoveryContext,
  resolver = new Resolver(),
): Promise<void> {
  context.signal.addEventListener('abort', () => resolver.cancel());
  return pollTargets(context, `the DNS name ${config.name}`, config.refreshMs, async () => {
    const resolvConf = await readFile('/etc/resolv.conf', 'utf8').catch(() => '');
    let failure: Error | undefined;
    for (const candidate of searchList(config.name, resolvConf)) {
      try {
        return await resolveTargets(resolver, candidate, config);
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        if (code === 'ENODATA') return [];
        if (code !== 'ENOTFOUND') failure = error as Error;
      }
    }
    if (failure !== undefined) throw failure;
    return [];
  });
}

/** The names to try, in order. Node's resolver does not apply the search domains. */
export function searchList(name: string, resolvConf: string): string[] {
  if (name.endsWith('.')) return [name];
  const domains = [...resolvConf.matchAll(/^(?:search|domain)[ \t]+([^#;\n]*)/gm)].at(-1)?.[1] ?? '';
  const qualified = (domains.match(/[^\s.]\S*/g) ?? []).map((domain) => `${name}.${domain}`);
  const dotsMin = Number(/^options\b.*\bndots:(\d+)/m.exec(resolvConf)?.[1] ?? 1);
  return name.split('.').length > dotsMin ? [name, ...qualified] : [...qualified, name];
}

async function resolveTargets(
  resolver: Resolver,
  candidate: string,
  config: DnsDiscovery,
): Promise<Labels[]> {
  const target = (host: string, meta: LabelValues = {}, port = config.port): Labels => ({
    __address__: formatHostPort(host, port),
    ...metaLabels('dns', { name: config.name, ...meta }),
  });
  switch (config.type) {
    case 'A':
      return (await resolver.resolve4(candidate)).map((address) => target(address));
    case 'AAAA':
      return (await resolver.resolve6(candidate)).map((address) => target(address));
    case 'NS':
      return (await resolver.resolveNs(candidate)).map((host) =>
        target(host, { ns_record_target: `${host}.` }),
      );
    case 'MX':
      return (await resolver.resolveMx(candidate)).map(({ exchange }) =>
        target(exchange, { mx_record_target: `${exchange}.` }),
      );
    case 'SRV':
      return (await resolver.resolveSrv(candidate)).map(({ name, port }) =>
        target(name, { srv_record_target: `${name}.`, srv_record_port: port }, port),
      );
  }
}
