import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { runOurs, serve, tempFile } from './side-by-side.suite.ts';

/** By path: a JSON body, an error status, or no response. */
type Routes = Record<string, object | number | 'hangs'>;

const listing = (...items: object[]) => ({ metadata: { resourceVersion: '1' }, items });
const pod = (namespace: string) => ({
  metadata: { name: 'p', namespace },
  spec: { containers: [{ name: 'c' }] },
  status: { podIP: namespace },
});
const instance = (Address: string) => [{ Node: { Address }, Service: { Port: 1 }, Checks: [] }];
const podsOf = (namespace: string): string => `/api/v1/namespaces/${namespace}/pods`;

/** Runs one job, whose targets keep their Kubernetes labels, and their address only as `instance`. */
async function setUp(routes: Routes) {
  const requests: string[] = [];
  const address = await serve(({ url = '' }, response) => {
    requests.push(url);
    const route = routes[url.replace(/\?.*/, '')] ?? 404;
    if (route === 'hangs') return;
    if (typeof route === 'number') response.writeHead(route).end();
    else if (url.includes('watch=true')) response.flushHeaders();
    else response.end(JSON.stringify(route));
  });
  const { file, reloader, scraper, targets } = await runOurs('');
  const rules = [
    { action: 'labelmap', regex: '__meta_kubernetes_(.*)' },
    { source_labels: ['__address__'], target_label: 'instance' },
    { target_label: '__address__', replacement: address },
  ];
  const load = async (job: object): Promise<void> => {
    writeFileSync(
      file,
      JSON.stringify({ scrape_configs: [{ job_name: 'j', relabel_configs: rules, ...job }] }),
    );
    await reloader.reload();
    expect(reloader.problem).toBeUndefined();
  };
  const url = `http://${address}`;
  return {
    url,
    requests,
    load,
    scraper,
    instances: () =>
      targets()
        .map(({ labels }) => labels['instance'] ?? '')
        .sort(),
    labels: () => targets().map(({ labels }) => labels),
    problems: () => scraper.problems.join(),
    cluster: (names: string[], settings = {}) => ({
      kubernetes_sd_configs: [{ api_server: url, role: 'pod', namespaces: { names }, ...settings }],
    }),
    consul: (settings: object) => ({
      consul_sd_configs: [{ server: url, refresh_interval: '100ms', ...settings }],
    }),
  };
}

test('a forbidden or slow namespace does not affect the others, at the start or at a reload', async () => {
  const routes: Routes = {
    [podsOf('a')]: listing(pod('a')),
    [podsOf('b')]: 403,
    [podsOf('c')]: 'hangs',
    [podsOf('d')]: listing(pod('d')),
  };
  const { load, cluster, instances, problems } = await setUp(routes);
  await load(cluster(['a', 'b']));
  await expect.poll(instances).toEqual(['a']);
  await expect.poll(problems).toMatch(/namespaces\/b.*403/);
  await load(cluster(['a', 'b', 'c', 'd']));
  expect(instances()).toEqual(['a']);
  await expect.poll(instances).toEqual(['a', 'd']);

  routes[podsOf('a')] = 401;
  await load(cluster(['a'], { bearer_token: 'wrong' }));
  await expect.poll(problems).toContain('401');
  expect(instances()).toEqual(['a']);
});

test('a dual-stack service yields its primary family, unless only the other one has endpoints', async () => {
  const spec = { ipFamilyPolicy: 'PreferDualStack', ipFamilies: ['IPv6', 'IPv4'] };
  const slice = (service: string, addressType: string) => ({
    metadata: { name: service + addressType, labels: { 'kubernetes.io/service-name': service } },
    addressType,
    ports: [{}],
    endpoints: [{ addresses: [`${service}-${addressType}`] }],
  });
  const { load, cluster, instances } = await setUp({
    '/api/v1/pods': listing(),
    '/api/v1/services': listing({ metadata: { name: 'a' }, spec }, { metadata: { name: 'b' }, spec }),
    '/apis/discovery.k8s.io/v1/endpointslices': listing(
      slice('a', 'IPv4'),
      slice('a', 'IPv6'),
      slice('b', 'IPv4'),
    ),
  });
  await load(cluster([], { role: 'endpointslice' }));
  await expect.poll(instances).toEqual(['a-IPv6', 'b-IPv4']);
});

test('a node selector drops the pods of other nodes, if nodes are attached', async () => {
  const podOn = (nodeName: string) => ({ ...pod(nodeName), spec: { ...pod(nodeName).spec, nodeName } });
  const { load, cluster, instances, requests } = await setUp({
    '/api/v1/pods': listing(podOn('a'), podOn('b')),
    '/api/v1/nodes': listing({ metadata: { name: 'b' } }),
  });
  const selectors = [{ role: 'node', label: 'pool=b' }];
  await load(cluster([], { selectors }));
  await expect.poll(instances).toEqual(['a', 'b']);
  await load(cluster([], { selectors, attach_metadata: { node: true } }));
  await expect.poll(instances).toEqual(['b']);
  expect(requests).toContainEqual(expect.stringContaining('/nodes?labelSelector=pool%3Db&'));
});

test("attach_metadata adds the labels of a pod's namespace, and the name of its workload", async () => {
  const owned = (name: string, kind: string, owner: string) => ({
    ...pod(name),
    metadata: { name, namespace: 'n', ownerReferences: [{ kind, name: owner, controller: true }] },
  });
  const { load, cluster, labels, requests } = await setUp({
    [podsOf('n')]: listing(owned('a', 'ReplicaSet', 'web-1'), owned('b', 'Job', 'dump-1')),
    '/api/v1/namespaces': listing({ metadata: { name: 'n', labels: { a: 'b' }, annotations: { c: 'd' } } }),
    '/apis/apps/v1/namespaces/n/replicasets': listing(owned('web-1', 'Deployment', 'web')),
    '/apis/batch/v1/namespaces/n/jobs': listing(owned('dump-1', 'CronJob', 'dump')),
  });
  await load(
    cluster(['n'], { attach_metadata: { namespace: true, deployment: true, job: true, cronjob: true } }),
  );
  const namespace = {
    namespace_label_a: 'b',
    namespace_labelpresent_a: 'true',
    namespace_annotation_c: 'd',
    namespace_annotationpresent_c: 'true',
  };
  await expect.poll(labels).toMatchObject([
    { ...namespace, pod_deployment_name: 'web' },
    { ...namespace, pod_job_name: 'dump-1', pod_cronjob_name: 'dump' },
  ]);
  expect(requests).toContainEqual(expect.stringMatching(/namespaces\?.*fieldSelector=metadata.name%3Dn&/));
});

test('a node has a label for each condition, in lower case', async () => {
  const status = {
    addresses: [{ type: 'Hostname', address: 'a' }],
    conditions: [
      { type: 'Ready', status: 'True' },
      { type: 'MemoryPressure', status: 'Unknown' },
    ],
  };
  const { load, cluster, labels } = await setUp({
    '/api/v1/nodes': listing({ metadata: { name: 'a' }, spec: {}, status }),
  });
  await load(cluster([], { role: 'node' }));
  await expect
    .poll(labels)
    .toMatchObject([{ node_condition_ready: 'true', node_condition_memorypressure: 'unknown' }]);
});

test('each Consul service keeps its last instances, also across reloads', async () => {
  const routes: Routes = { '/v1/health/service/a': instance('a'), '/v1/health/service/b': instance('b') };
  const { load, consul, instances, problems } = await setUp(routes);
  await load(consul({ services: ['a', 'b'] }));
  await expect.poll(instances).toEqual(['a:1', 'b:1']);
  Object.assign(routes, { '/v1/health/service/a': 500, '/v1/health/service/b': instance('b2') });
  await expect.poll(instances).toEqual(['a:1', 'b2:1']);
  for (const added of ['c', 'd']) {
    await load(consul({ services: ['a', added] }));
    await expect.poll(problems).toContain(`"${added}"`);
    expect(instances()).toEqual(['a:1']);
  }
  routes['/v1/health/service/a'] = [];
  await expect.poll(instances).toEqual([]);
});

test("Consul's filter applies to named services too", async () => {
  const { load, consul, instances, requests } = await setUp({
    '/v1/catalog/services': { a: [] },
    '/v1/health/service/a': instance('a'),
    '/v1/health/service/b': instance('b'),
  });
  await load(consul({ services: ['a', 'b'], filter: 'x' }));
  await expect.poll(instances).toEqual(['a:1']);
  expect(requests).toContain('/v1/catalog/services?stale=&filter=x');
});

test('a failing URL and an invalid file keep their targets when a reload changes them', async () => {
  const routes: Routes = { '/': [{ targets: ['url:1'] }] };
  const { load, url, instances, scraper } = await setUp(routes);
  const file = tempFile('a.yml', '- targets: [file:1]');
  await load({ http_sd_configs: [{ url }], file_sd_configs: [{ files: [file] }] });
  await expect.poll(instances).toEqual(['file:1', 'url:1']);
  routes['/'] = 500;
  writeFileSync(file, '- targets: [');
  const files = { file_sd_configs: [{ files: [join(dirname(file), '?.yml')] }] };
  await load({ http_sd_configs: [{ url, refresh_interval: '5s' }], ...files });
  await expect.poll(() => scraper.problems).toHaveLength(2);
  expect(instances()).toEqual(['file:1', 'url:1']);
  await load(files);
  expect(instances()).toEqual(['file:1']);
});

test('a job counts as empty unless it waits for Kubernetes objects to opt in', async () => {
  const { load, cluster, scraper } = await setUp({
    '/api/v1/pods': listing(pod('a')),
    [podsOf('typo')]: listing(),
  });
  const isEmpty = () => scraper.listSources()[0]?.isEmpty;
  await load({ ...cluster([]), relabel_configs: [{ action: 'drop' }] });
  await expect.poll(() => scraper.report().dropped[0]?.count).toBe(1);
  expect(isEmpty()).toBe(false);
  await load(cluster(['typo']));
  await expect.poll(isEmpty).toBe(true);
});
