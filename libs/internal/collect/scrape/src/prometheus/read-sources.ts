/** Reads `static_configs` and the `*_sd_configs` of a job. */
import { dirname } from 'node:path';
import type { Labels } from '@ringwatch/metrics';
import { TOKEN_HEADER, type CatalogDiscovery } from '../discovery/consul-catalog.ts';
import { RECORD_TYPES, type DnsDiscovery } from '../discovery/dns-discovery.ts';
import type { HttpDiscovery } from '../discovery/http-discovery.ts';
import { ATTACHMENTS, listWatchedKinds, type Derivation } from '../kubernetes/derive-targets.ts';
import { OWN_NAMESPACE, ROLES, type KubernetesDiscovery } from '../kubernetes/kubernetes-discovery.ts';
import { readHttp } from './read-http.ts';
import type { Section } from './section.ts';

/** Plain data. Jobs with equal sources share one discovery. */
export type TargetSource =
  | { readonly kind: 'static'; readonly targets: readonly Labels[] }
  | { readonly kind: 'file'; readonly pattern: string }
  | HttpDiscovery
  | DnsDiscovery
  | CatalogDiscovery
  | KubernetesDiscovery;

const READERS: Readonly<Record<string, (section: Section) => TargetSource | TargetSource[]>> = {
  file_sd_configs: readFiles,
  http_sd_configs: readUrl,
  dns_sd_configs: readDns,
  consul_sd_configs: readConsul,
  kubernetes_sd_configs: readKubernetes,
};

export function readSources(job: Section): TargetSource[] {
  const others = job.keys.filter((key) => key.endsWith('_sd_configs') && !(key in READERS));
  job.rejectUnsupported(
    others,
    'this discovery is not supported; export its targets for file_sd_configs or http_sd_configs',
  );
  const discovered = Object.entries(READERS).flatMap(([key, read]) => job.sections(key).flatMap(read));
  return [{ kind: 'static', targets: readStatic(job) }, ...discovered];
}

function readStatic(job: Section): Labels[] {
  return job.sections('static_configs').flatMap((group) => {
    const labels = group.labels('labels');
    const addresses = group.texts('targets');
    const unchanged = job.has('relabel_configs') ? [] : addresses;
    if (unchanged.some((address) => address.includes('/')))
      group.refuse('targets', 'expected host:port, without a scheme or a path');
    else if (unchanged.some((address) => /\s/.test(address)))
      group.ignore(['targets'], 'an address with a blank is skipped; write each target as host:port');
    return addresses.map((address) => ({ ...labels, __address__: address }));
  });
}

function readFiles(section: Section): TargetSource[] {
  section.refreshMs(0); // Files are polled more often than any interval asks for.
  const patterns = section.paths('files');
  if (patterns.length === 0) section.refuse('files', 'at least one path is required');
  if (patterns.some((pattern) => dirname(pattern).includes('*')))
    section.refuse('files', 'only the last segment of a path may contain *');
  return patterns.map((pattern) => ({ kind: 'file', pattern }));
}

function readUrl(section: Section): HttpDiscovery {
  const url = section.required('url');
  checkUrl(section, 'url', url);
  return {
    kind: 'http',
    url,
    http: readHttp(section),
    refreshMs: section.refreshMs(60_000),
  };
}

function readDns(section: Section): DnsDiscovery[] {
  const names = section.texts('names');
  const type = section.choice('type', RECORD_TYPES);
  const port = section.count('port');
  const refreshMs = section.refreshMs(30_000);
  if (names.length === 0) section.refuse('names', 'at least one name is required');
  if (type !== 'SRV' && port === 0) section.refuse('port', `records of type ${type} need a port`);
  return names.map((name) => ({ kind: 'dns', name, type, port, refreshMs }));
}

function readConsul(section: Section): CatalogDiscovery {
  const server = withScheme(
    section.text('server', 'localhost:8500'),
    section.choice('scheme', ['http', 'https']),
  );
  checkUrl(section, 'server', server);
  const query = new URLSearchParams(section.flag('allow_stale', true) ? 'stale' : '');
  for (const [name, key] of Object.entries({ dc: 'datacenter', ns: 'namespace', partition: 'partition' }))
    if (section.text(key) !== '') query.set(name, section.text(key));
  for (const pair of Object.entries(section.labels('node_meta'))) query.append('node-meta', pair.join(':'));
  const http = readHttp(section);
  const token = section.text('token');
  const login = { username: section.text('username'), password: section.text('password') };
  return {
    kind: 'consul',
    url: server + section.text('path_prefix').replace(/\/$/, ''),
    http: {
      ...http,
      basicAuth: login.username === '' ? http.basicAuth : login,
      headers: { ...http.headers, ...(token !== '' && { [TOKEN_HEADER]: [token] }) },
    },
    query: query.toString(),
    filter: section.text('filter'),
    healthFilter: section.text('health_filter'),
    services: section.texts('services'),
    tags: section.texts('tags'),
    tagSeparator: section.text('tag_separator', ','),
    refreshMs: section.refreshMs(30_000),
  };
}

/** Each namespace is a source, so that it fails and reloads separately. */
function readKubernetes(section: Section): KubernetesDiscovery[] {
  section.required('role');
  const role = section.choice('role', ROLES);
  const server = section.text('api_server');
  const url = server && withScheme(server, section.isPresent('tls_config') ? 'https' : 'http');
  if (url !== '') checkUrl(section, 'api_server', url);
  else
    section.reject(
      ['basic_auth', 'authorization', 'bearer_token', 'bearer_token_file', 'tls_config', 'http_headers'],
      'it needs api_server',
    );
  section.rejectUnsupported(
    ['kubeconfig_file'],
    'it is not supported; set api_server, tls_config and authorization',
  );
  const namespaces = section.section('namespaces');
  const metadata = section.section('attach_metadata');
  const attached = ATTACHMENTS.filter((key) => metadata.flag(key));
  const shared: Omit<KubernetesDiscovery, 'namespace'> = {
    kind: 'kubernetes',
    role,
    url,
    http: readHttp(section),
    attached,
    selectors: section.sections('selectors').map((selector) => readSelector(selector, { role, attached })),
  };
  const names = new Set<KubernetesDiscovery['namespace']>(namespaces.texts('names'));
  if (namespaces.flag('own_namespace')) names.add(OWN_NAMESPACE);
  const watched = role === 'node' || names.size === 0 ? [''] : [...names];
  return watched.map((namespace) => ({ ...shared, namespace }));
}

function readSelector(
  section: Section,
  source: Omit<Derivation, 'selectors'>,
): Derivation['selectors'][number] {
  const watched = listWatchedKinds(source).flatMap((kind) => ROLES.filter((role) => role === kind));
  const isNodeUnwatched = source.role === 'pod' && !watched.includes('node');
  const role = section.choice('role', isNodeUnwatched ? [...watched, 'node'] : watched);
  if (role === 'node' && isNodeUnwatched)
    section.ignore(['role'], 'as in Prometheus, a node selector applies only with attach_metadata.node');
  return { role, label: section.text('label'), field: section.text('field') };
}

function withScheme(server: string, scheme: string): string {
  return (server.includes('://') ? server : `${scheme}://${server}`).replace(/\/$/, '');
}

/** The message omits the URL, which may contain a password. */
function checkUrl(section: Section, key: string, url: string): void {
  if (!/^https?:\/\//i.test(url) || !URL.canParse(url))
    section.refuse(key, 'expected an HTTP or HTTPS address');
}
