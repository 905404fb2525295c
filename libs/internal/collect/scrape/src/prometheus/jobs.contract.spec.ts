/** The targets and the stored series of a configuration must equal those of a real Prometheus. */
// @module-tag prometheus
// @module-tag consul
import { expect, onTestFinished, test, vi } from 'vitest';
import { startConsul, startConsulWithAcls } from '../../../../../../tools/services/index.mjs';
import { expectAgreement, runOurs, serve, tempFile } from './side-by-side.suite.ts';

vi.setConfig({ testTimeout: 120_000 });

/** Its series show the request that it received. */
function startExporter(): Promise<string> {
  return serve(({ url, headers }, response) => {
    if (url === '/moved') return void response.writeHead(302, { location: '/metrics' }).end();
    // Prometheus 3.5 appends a job's `http_headers` to its request again at every scrape.
    const sent = String(headers['x-team']);
    const team = headers['user-agent']?.startsWith('Prometheus/') ? sent.replace(/(, a, b)+$/, '') : sent;
    const lines = [
      `request{url="${url}",auth="${headers.authorization ?? ''}",team="${team}"} 1`,
      'pushed{job="batch",instance=""} 2',
      'vm{host_name="esx1",instance="other:1",noise="n"} 3',
      'go_threads 4',
      `dated 5 ${Date.now() - 600_000}`,
    ];
    response
      .writeHead(200, { 'content-type': 'text/plain' })
      .end(`${lines.slice(0, url === '/dated' ? 5 : 4).join('\n')}\n`);
  });
}

test('the settings of a job have the same effect', async () => {
  const address = await startExporter();
  const secret = tempFile('secret', 'pa:ss é\n');
  const jobs = {
    plain: {},
    honored: { honor_labels: true },
    undated: { honor_timestamps: false, metrics_path: '/dated' },
    basic: { basic_auth: { username: 'u', password_file: secret }, metrics_path: '/moved' },
    bearer: {
      bearer_token_file: tempFile('token', 'abc\n'),
      http_headers: { 'X-Team': { values: ['a'], secrets: ['b'] } },
    },
    typed: { authorization: { type: 'Token', credentials: 'xyz' } },
    unmoved: { follow_redirects: false, metrics_path: '/moved' },
    probe: {
      metrics_path: 'probe',
      params: { module: ['a', 'b'], 'match[]': ['{job="x"}'] },
      relabel_configs: [
        { source_labels: ['__address__'], target_label: '__param_target' },
        { source_labels: ['__param_module', '__scrape_interval__'], target_label: 'instance' },
        { target_label: '__param_module', replacement: 'c d' },
      ],
    },
    filtered: {
      sample_limit: 3,
      metric_relabel_configs: [
        { source_labels: ['__name__'], regex: 'go_.*', action: 'drop' },
        { source_labels: ['__name__'], regex: '(vm)', target_label: '__name__', replacement: 'new_$1' },
        { regex: 'noise', action: 'labeldrop' },
      ],
    },
    samples: { sample_limit: 3 },
    body: { body_size_limit: '10B' },
    targets: {
      target_limit: 1,
      static_configs: ['a', 'b'].map((n) => ({ targets: [address], labels: { n } })),
    },
    twins: {
      static_configs: ['/a', '/b', '/b'].map((path) => ({
        targets: [address],
        labels: { __metrics_path__: path },
      })),
    },
  };
  const configs = Object.entries(jobs).map(([name, job]) => ({
    job_name: name,
    static_configs: [{ targets: [address] }],
    ...job,
  }));
  const global = { scrape_interval: '2s', external_labels: { site: 'a' } };
  const { series } = await expectAgreement({ global, scrape_configs: configs }, configs.length + 2);
  expect(series).toMatchObject({ 'pushed{job="batch"}': 2 });
});

test('files and HTTP yield the same meta labels, and a failed discovery keeps its targets', async () => {
  const address = await startExporter();
  let groups = JSON.stringify([{ targets: [address], labels: { env: 'prod' } }]);
  const registry = await serve((_, response) =>
    response.writeHead(200, { 'content-type': 'application/json' }).end(groups),
  );

  const sources = [
    { file_sd_configs: [{ files: [tempFile('a.json', groups).replace('a.json', '*.json')] }] },
    { http_sd_configs: [{ url: `http://${registry}/groups`, refresh_interval: '1s' }] },
  ];
  const rules = [{ action: 'labelmap', regex: '__meta_(.*)' }];
  const configs = sources.map((source, i) => ({ job_name: `j${i}`, relabel_configs: rules, ...source }));
  const ours = await expectAgreement({ global: { scrape_interval: '2s' }, scrape_configs: configs }, 2);
  const before = ours.targets();
  groups = '<html>';

  await expect.poll(() => ours.scraper.problems.join()).toMatch(/not JSON/);
  expect(ours.targets()).toEqual(before);
});

// Debian builds Prometheus without this discovery.
test("Consul yields Prometheus' documented meta labels, and an outage keeps the targets", async () => {
  const address = await startExporter();
  const consul = await startConsul();
  if (consul.reason !== undefined) throw new Error(consul.reason);
  onTestFinished(() => consul.stop());
  const node = {
    Node: 'n1',
    Address: '127.0.0.1',
    NodeMeta: { 'rack-id': 'r' },
    TaggedAddresses: { lan: '127.0.0.1' },
  };
  for (const [ID, Tags] of Object.entries({ a: ['x', 'y'], b: [] })) {
    const Service = { ID, Tags, Service: 'web', Port: Number(address.split(':')[1]), Meta: { 'a-b': 'c' } };
    const body = JSON.stringify({
      ...node,
      Service,
      Check: { Name: 'ping', Status: 'warning', ServiceID: 'a' },
    });
    expect((await fetch(`${consul.url}/v1/catalog/register`, { method: 'PUT', body })).status).toBe(200);
  }

  const selections = [
    { tags: ['y'], tag_separator: ';' },
    { services: ['web'] },
    { node_meta: { 'rack-id': 'r' } },
  ];
  const configs = selections.map((selection, i) => ({
    job_name: `j${i}`,
    consul_sd_configs: [{ server: new URL(consul.url).host, refresh_interval: '1s', ...selection }],
    relabel_configs: [{ action: 'labelmap', regex: '__meta_consul_(.*)' }],
  }));
  const { targets, scraper } = await runOurs(JSON.stringify({ scrape_configs: configs }));
  await expect.poll(targets).toHaveLength(5);
  expect(targets().find(({ labels }) => labels['job'] === 'j0')?.labels).toEqual({
    address: '127.0.0.1',
    dc: 'dc1',
    health: 'warning',
    instance: address,
    job: 'j0',
    metadata_rack_id: 'r',
    node: 'n1',
    service: 'web',
    service_id: 'a',
    service_metadata_a_b: 'c',
    service_port: address.split(':')[1],
    tagged_address_lan: '127.0.0.1',
    tags: ';x;y;',
  });
  await consul.kill();
  await expect.poll(() => scraper.problems.join()).toContain('Consul at');
  expect(targets()).toHaveLength(5);
});

test("Consul's token may be in a variable, its absence is reported, and health_filter applies", async () => {
  const port = Number((await startExporter()).split(':')[1]);
  const consul = await startConsulWithAcls();
  if (consul.reason !== undefined) throw new Error(consul.reason);
  onTestFinished(() => consul.stop());
  for (const ID of ['a', 'b', 'c']) {
    const body = JSON.stringify({
      Node: 'n1',
      Address: '127.0.0.1',
      Service: { ID, Service: 'web', Port: port },
    });
    await fetch(`${consul.url}/v1/catalog/register`, {
      method: 'PUT',
      body,
      headers: { 'x-consul-token': consul.token },
    });
  }
  const job = {
    job_name: 'j',
    consul_sd_configs: [{ server: consul.url, services: ['web'], health_filter: 'Service.ID != "c"' }],
    relabel_configs: [{ source_labels: ['__meta_consul_service_id'], target_label: 'id' }],
  };
  const configuration = JSON.stringify({ scrape_configs: [job] });
  for (const env of [
    { CONSUL_HTTP_TOKEN: consul.token },
    { CONSUL_HTTP_TOKEN_FILE: tempFile('token', `${consul.token}\n`) },
  ]) {
    const { targets } = await runOurs(configuration, env);
    await expect.poll(() => targets().map(({ labels }) => labels['id'])).toEqual(['a', 'b']);
  }
  const { scraper } = await runOurs(configuration);
  await expect.poll(() => scraper.problems.join()).toContain('set token or CONSUL_HTTP_TOKEN');
});
