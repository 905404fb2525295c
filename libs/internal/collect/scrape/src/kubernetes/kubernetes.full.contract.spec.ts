/** Discovery against a real API server, with a real Prometheus as the oracle. */
// @module-tag kubernetes
// @module-tag etcd
// @module-tag prometheus
import { globSync, readFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import { startKubernetes, type Kubernetes } from '../../../../../../tools/services/index.mjs';
import { loadPrometheusConfig } from '../prometheus/prometheus-config.ts';
import { expectAgreement, runOurs, serve, tempFile, WAIT } from '../prometheus/side-by-side.suite.ts';
import { CORE, createObjects, createPod } from './cluster-objects.suite.ts';
import { ROLES } from './kubernetes-discovery.ts';

vi.setConfig({ testTimeout: 240_000, hookTimeout: 120_000 });

interface Job {
  readonly [setting: string]: unknown;
  readonly relabel_configs?: readonly object[] | null;
  readonly static_configs?: readonly { targets: string[] }[];
  readonly kubernetes_sd_configs?: readonly { role: string }[];
}

const CORPUS = process.env['ECOSYSTEM_DIR'];
const ALL_META = [{ action: 'labelmap', regex: '__meta_kubernetes_(.*)' }];
let cluster: Kubernetes;

beforeAll(async () => {
  const started = await startKubernetes();
  if (started.reason !== undefined) throw new Error(started.reason);
  cluster = started;
  await createObjects(cluster);
});
afterAll(() => cluster.stop());

function source(role: string, more = {}) {
  return {
    role,
    api_server: cluster.url,
    tls_config: { ca_file: cluster.caFile },
    authorization: { credentials_file: cluster.tokenFile },
    ...more,
  };
}

/** Final rules keep each target's address in a label, and send its scrapes to a local exporter. */
async function configOf(jobs: readonly Job[]) {
  const exporter = await serve(({ url }, response) =>
    response.writeHead(200, { 'content-type': 'text/plain' }).end(`m{url="${url}"} 1\n`),
  );
  const local = [
    { source_labels: ['__scheme__', '__address__'], target_label: 'address' },
    { target_label: '__scheme__', replacement: 'http' },
    { target_label: '__address__', replacement: exporter },
  ];
  const configs = jobs.map((job, i) => ({
    ...job,
    job_name: `j${i}`,
    relabel_configs: [...(job.relabel_configs ?? []), ...local],
  }));
  return { global: { scrape_interval: '3s' }, scrape_configs: configs };
}

test("every role has Prometheus' targets and meta labels", async () => {
  const sources = [
    ...ROLES.map((role) => source(role)),
    ...['pod', 'endpoints', 'endpointslice'].map((role) => source(role, { attach_metadata: { node: true } })),
    source('pod', {
      namespaces: { names: ['default', 'none'] },
      selectors: [{ role: 'pod', label: 'app=web-1', field: 'spec.nodeName=n1' }],
    }),
  ];
  const ours = await expectAgreement(
    await configOf(sources.map((one) => ({ kubernetes_sd_configs: [one], relabel_configs: ALL_META }))),
    40,
  );
  expect(ours.scraper.problems).toEqual([]);
});

test.skipIf(CORPUS === undefined)(
  "published configurations give Prometheus' targets and series",
  async () => {
    const jobs: Job[] = [];
    for (const file of globSync(join(CORPUS!, 'scrape-configs/**/*.yml'))) {
      const { findings } = await loadPrometheusConfig(file, 'all');
      const refusals = findings.filter(({ verdict }) => verdict === 'refused');
      expect(refusals.filter(({ message }) => !message.startsWith('this discovery'))).toEqual([]);
      if (refusals.length === 0) jobs.push(...(parse(readFileSync(file, 'utf8')).scrape_configs ?? []));
    }
    // Only the settings without an address or a path are copied.
    const copied = [
      'scheme',
      'metrics_path',
      'params',
      'honor_labels',
      'relabel_configs',
      'metric_relabel_configs',
    ];
    const local = jobs.map((job) => ({
      ...Object.fromEntries(copied.map((key) => [key, job[key]])),
      bearer_token_file: tempFile('token', 't'),
      static_configs: (job.static_configs ?? []).map((group) => ({
        ...group,
        targets: group.targets.map((_, i) => `127.0.0.1:${i + 1}`),
      })),
      kubernetes_sd_configs: (job.kubernetes_sd_configs ?? []).map(({ role }) => source(role)),
    }));
    await expectAgreement(await configOf(local), jobs.length);
  },
);

async function followPods(config: { role: string }) {
  const ours = await runOurs(
    JSON.stringify(await configOf([{ kubernetes_sd_configs: [config], relabel_configs: ALL_META }])),
  );
  const pods = () => new Set(ours.targets().map(({ labels }) => labels['pod_name']));
  await expect.poll(pods, WAIT).toContain('web-1');
  return { pods, problems: () => ours.scraper.problems };
}

test('an expired watch lists again, and misses no change', async () => {
  let isExpired = true;
  let listings = 0;
  const options = {
    ca: readFileSync(cluster.caFile),
    headers: { authorization: `Bearer ${readFileSync(cluster.tokenFile, 'utf8')}` },
  };
  const proxy = await serve(({ url = '' }, response) => {
    if (!url.includes('watch=')) listings++;
    const path = isExpired ? url.replace(/resourceVersion=\d+/, 'resourceVersion=1') : url;
    const request = get(cluster.url + path, options, (upstream) =>
      upstream.pipe(response.writeHead(upstream.statusCode!)),
    );
    request.on('error', () => response.destroy());
    response.on('close', () => request.destroy());
  });
  // A restarted server has no events from before its start.
  await cluster.kill();
  await cluster.start('first');
  const config = { role: 'pod', api_server: `http://${proxy}` };
  const { pods, problems } = await followPods(config);
  await createPod(cluster, 'late');
  await expect.poll(pods, WAIT).toContain('late');
  expect([listings > 1, problems()]).toEqual([true, []]);
  isExpired = false;
  await cluster.call('DELETE', `${CORE}/pods/late?gracePeriodSeconds=0`);
  await expect.poll(pods, WAIT).not.toContain('late');
});

test('targets stay through a restart, and follow changes with a rotated token', async () => {
  const { pods, problems } = await followPods(source('pod'));
  await cluster.kill();
  await expect.poll(problems, WAIT).toEqual([expect.stringContaining('cannot list or watch')]);
  expect(pods()).toContain('web-1');
  await cluster.start('second');
  await expect.poll(problems, WAIT).toEqual([]);
  await createPod(cluster, 'rotated');
  await expect.poll(pods, WAIT).toContain('rotated');
  await cluster.call('DELETE', `${CORE}/pods/rotated?gracePeriodSeconds=0`);
  await expect.poll(pods, WAIT).not.toContain('rotated');
});
