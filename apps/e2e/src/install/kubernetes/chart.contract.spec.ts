/** The chart's output, without a cluster. */
// @module-tag helm
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CERTIFICATE_FILES, checkCertificates, type CertificateSet } from '@ringwatch/tls';
import { CertificateAuthority } from '@ringwatch/tls/authority';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { generateKey, writeCertificateVolume } from './csi-driver.ts';
import { readExampleValues } from './manual-steps.ts';
import { findObject } from './objects.ts';
import { listPods, toBytes, type Pod } from './pods.ts';
import { render } from './render.ts';

/** The room for garbage that awaits collection. */
const MARGIN_BYTES = 2 ** 30;

/** Returns the value of a variable in each pod that has it. */
function readVariable(values: object, variable: string): Record<string, string | undefined> {
  const pods = listPods(render(values)).filter(({ env }) => variable in env);
  return Object.fromEntries(pods.map(({ name, env }) => [name, env[variable]]));
}

test.each([
  [{ brokers: { replicas: 5 } }, 'brokers'],
  [{ broker: { storage: { sice: '1Gi' } } }, 'sice'],
  [{ broker: { resources: { limits: { memroy: '1Gi' } } } }, 'memroy'],
  [{ broker: { replicas: 2 } }, 'replicas'],
  [{ certificates: { source: 'certmanager' } }, 'source'],
  [{ redis: { url: 'redis://user:password@redis' } }, 'url'],
  [{ s3: { endpoint: 'https://s3.example.com' } }, 'set s3.bucket'],
  [{ backup: { enabled: true, s3: { url: 's3://backups' } } }, 'set backup.s3.endpoint'],
  [{ redis: { secretName: 'redis' } }, 'set redis.url'],
  [{ consul: { secretName: 'consul' } }, 'set consul.url'],
  [{ s3: { bucket: 'history' } }, 'set s3.endpoint'],
  [{ s3: { endpoint: 'https://s3', bucket: 'history', secretName: '' } }, 'set s3.secretName'],
  [{ backup: { enabled: true, s3: { endpoint: 'https://s3' } } }, 'set backup.s3.url'],
  [
    { backup: { enabled: true, s3: { url: 's3://backups', endpoint: 'https://s3', secretName: '' } } },
    'set backup.s3.secretName',
  ],
  [{ certificates: { issuer: { kind: 'ClusterIssuer' } } }, 'set certificates.issuer.name'],
  [{ podLabels: { 'app.kubernetes.io/name': 'other' } }, 'app.kubernetes.io/name'],
  [{ gateway: { podSecurityContext: { runAsUser: 'me' } } }, 'runAsUser'],
  [{ broker: { serviceAccount: { annotations: { a: 'b' } } } }, 'set broker.serviceAccount.create'],
  [{ scraper: { retireRemovedNodes: true } }, 'set scraper.secretName'],
  [{ enabled: false }, 'condition'],
])('the values %j are refused', (values, reason) => {
  expect(() => render(values)).toThrow(reason);
});

test.each([
  [{ redis: { url: 'redis://user:hunter2@redis' } }, 'redis.secretName'],
  [{ configRedis: { url: 'redis:6379,password=hunter2' } }, 'configRedis.url'],
  [{ consul: { url: 'user:hunter2@consul' } }, 'consul.url'],
  [{ s3: { endpoint: 'key:hunter2@s3', bucket: 'a' } }, 's3.endpoint'],
  [{ backup: { s3: { url: 'https://key:hunter2@s3' } } }, 'backup.s3.url'],
])('the error for %j names the value and omits the password', (values, name) => {
  expect(() => render(values)).toThrow(new RegExp(`^(?!.*hunter2).*${name}`, 's'));
});

test('a release can consist of objects in its own namespace', () => {
  const off = { enabled: false };
  const existing = { create: false };
  const objects = render({
    agent: off,
    broker: { scaleDownPolicy: off },
    rbac: existing,
    priorityClass: existing,
  });
  expect(objects.filter(({ metadata }) => metadata.namespace !== 'ringwatch')).toEqual([]);
  expect(JSON.stringify(objects)).not.toContain('priorityClassName');
});

test("a registry's trailing slash is not repeated in the image name", () => {
  const objects = render({ image: { registry: 'registry.example.com/monitoring/', tag: 'v1' } });
  expect(findObject(objects, 'StatefulSet', 'ringwatch-broker')).toHaveProperty(
    'spec.template.spec.containers.0.image',
    'registry.example.com/monitoring/ringwatch-broker:v1',
  );
});

test('every container has a memory limit, and a broker plans for its limit less a margin', () => {
  const pods = listPods(render(readExampleValues()));
  const limitOf = ({ spec }: Pod): number => toBytes(spec.containers[0].resources.limits?.['memory']);
  const unlimited = pods.filter((pod) => Number.isNaN(limitOf(pod)));
  expect(unlimited.map(({ name }) => name)).toEqual([]);
  const brokers = pods.filter(({ name }) => name.startsWith('ringwatch-broker'));
  const unplanned = brokers.map((pod) => limitOf(pod) - Number(pod.env['RINGWATCH_MEMORY_BYTES']));
  expect(unplanned).toEqual([MARGIN_BYTES, MARGIN_BYTES, MARGIN_BYTES]);
});

test("the gateways' Service selects all gateways, and each Deployment selects only its own pod", () => {
  const objects = render({ gateway: { replicas: 3 } });
  const select = (labels: unknown): string[] => {
    const required = Object.entries(labels ?? {});
    const pods = listPods(objects).filter(({ metadata }) =>
      required.every(([key, value]) => metadata.labels[key] === value),
    );
    return pods.map(({ name }) => name).toSorted();
  };
  const names = ['ringwatch-gateway', 'ringwatch-gateway-2', 'ringwatch-gateway-3'];
  expect(select(findObject(objects, 'Service', 'ringwatch-gateway').spec?.['selector'])).toEqual(names);
  for (const name of names) {
    const { matchLabels } = (findObject(objects, 'Deployment', name).spec?.['selector'] ?? {}) as {
      matchLabels?: object;
    };
    expect(select(matchLabels)).toEqual([name]);
  }
});

test("Redis' credentials file follows the URL's options, and precedes a Sentinel's primary", () => {
  const redis = { url: 'rediss-sentinel://a:26379?tls-min-version=1.2#main', secretName: 'redis' };
  expect(readVariable({ redis }, 'RINGWATCH_REDIS_URL')['ringwatch-broker-0']).toBe(
    'rediss-sentinel://a:26379?tls-min-version=1.2&credentials-file=/etc/ringwatch/redis/credentials#main',
  );
});

test('only brokers use a Redis Cluster, unless the copy of the configuration is requested', () => {
  const values = { redis: { url: 'redis-cluster://a:6379' } };
  const users = Object.keys(readVariable(values, 'RINGWATCH_REDIS_URL'));
  expect(users).toEqual(['ringwatch-broker-0', 'ringwatch-broker-1', 'ringwatch-broker-2']);
  expect(readVariable(values, 'RINGWATCH_CONFIG_REDIS_URL')).toEqual({});
});

test.each(['redis-cluster://a:1', 'redis://b:2'])(
  'all servers use configRedis, with reports in %s',
  (url) => {
    const configRedis = { url: 'redis-cluster://a:1', secretName: 'copy' };
    const values = { redis: { url }, configRedis };
    const copy = `${configRedis.url}?credentials-file=/etc/ringwatch/config-redis/credentials`;
    expect(Object.values(readVariable(values, 'RINGWATCH_REDIS_URL')).map(String).toSorted()).toEqual(
      [url, url, url, copy].toSorted(),
    );
    expect(readVariable(values, 'RINGWATCH_CONFIG_REDIS_URL')).toMatchObject({
      'ringwatch-broker-0': copy,
      'ringwatch-gateway': copy,
    });
    const gateway = JSON.stringify(findObject(render(values), 'Deployment', 'ringwatch-gateway'));
    expect(gateway).toContain('"mountPath":"/etc/ringwatch/config-redis"');
    expect(gateway).toContain('"secretName":"copy","items":[{"key":"config"');
    expect(() => render({ configRedis: { secretName: 'copy' } })).toThrow('set configRedis.url');
  },
);

test("the scraper's configuration has the selected namespaces and the extra jobs", () => {
  const job = { job_name: 'own', static_configs: [{ targets: ['exporter:9100'] }] };
  const scraper = { namespaces: ['a', 'b'], kubelets: { enabled: false }, extraJobs: [job] };
  const { data } = findObject(render({ scraper }), 'ConfigMap', 'ringwatch-scraper');
  const restricted = { kubernetes_sd_configs: [{ namespaces: { names: ['a', 'b'] } }] };
  expect(parse(data?.['prometheus.yml'] ?? '')).toMatchObject({
    scrape_configs: [restricted, restricted, job],
  });
});

test('disabled components leave no objects', () => {
  const off = { enabled: false };
  const values = { agent: off, scraper: off, networkPolicy: off, priorityClass: { name: 'own' } };
  const kinds = new Set(render(values).map(({ kind }) => kind));
  const optional = [
    'DaemonSet',
    'ServiceAccount',
    'ClusterRole',
    'ConfigMap',
    'NetworkPolicy',
    'PriorityClass',
  ];
  expect(optional.filter((kind) => kinds.has(kind))).toEqual([]);
});

/** Issues the certificate of each pod that requests one, and validates its files as the process would. */
async function issueCertificates(pods: readonly Pod[]): Promise<CertificateSet[]> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-csi-'));
  const read = (...path: string[]): string => readFileSync(join(folder, ...path), 'utf8');
  await CertificateAuthority.create(folder, 'prod');
  const issuerSecret = { 'tls.crt': read('ca.pem'), 'tls.key': read('ca-key.pem') };
  const issuing = { issuerSecret, key: generateKey() };
  const sets: CertificateSet[] = [];
  for (const { name, spec } of pods) {
    const attributes = spec.volumes.find(({ csi }) => csi !== undefined)?.csi?.volumeAttributes;
    if (attributes === undefined) continue;
    await writeCertificateVolume(join(folder, name), { ...issuing, attributes, podName: name });
    const { ca, certificate, key } = CERTIFICATE_FILES;
    const texts = { ca: read(name, ca), certificate: read(name, certificate), key: read(name, key) };
    sets.push(checkCertificates(texts, Date.now()));
  }
  return sets;
}

test("cert-manager's volumes have ringwatch's file names, and an identity per process", async () => {
  const values = { backup: { enabled: true }, ingress: { host: 'monitor.example.com' } };
  const sets = await issueCertificates(listPods(render(values)));
  expect(sets.map(({ member }) => `${member.cluster}/${member.role}/${member.name}`).toSorted()).toEqual([
    'prod/broker/ringwatch-broker-0',
    'prod/broker/ringwatch-broker-1',
    'prod/broker/ringwatch-broker-2',
    'prod/config-sync/ringwatch-config-sync',
    'prod/gateway/ringwatch-gateway',
    'prod/gateway/ringwatch-gateway-2',
    'prod/operator/jobs',
  ]);
  expect(sets.find(({ member }) => member.role === 'gateway')?.addresses).toContain('monitor.example.com');
});
