/** Real faults fire the unchanged built-in rules, in ringwatch and in a Prometheus that scrapes it. */
// @module-tag redis
// @module-tag consul
// @module-tag prometheus
// @module-tag victoria-metrics
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { BUILT_IN_RULES } from '@ringwatch/alerting';
import { METRIC_NAME, parse, reachOf, selectorsOf } from '@ringwatch/promql';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse as parseYaml, stringify } from 'yaml';
import {
  askRedis,
  ensurePrometheusPrograms,
  startConsul,
  startPrometheus,
  startRedis,
  type Missing,
  type Server,
} from '../../../../tools/services/index.mjs';
import { certificateFlags, certifyAll, uncertifyAll } from '../certified.ts';
import { configure } from '../chaos/configuration.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { appMain, ROOT } from '../system.ts';

const RULE_FILE = join(ROOT, 'monitoring', 'ringwatch-rules.yaml');
const DASHBOARD = join(ROOT, 'monitoring', 'grafana-dashboard.json');
const WAIT = { timeout: 150_000, interval: 1_000 };
const FILLER_BYTES = 64 * 1024 * 1024;

interface System {
  readonly redis: Server;
  readonly brokers: readonly ChildApp[];
  readonly gateway: ChildApp;
}

interface Alert {
  readonly state: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

const servers: Server[] = [];
const newFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-rules-'));
const apiOf = ({ gateway }: System): string => `${gateway.http}/prometheus`;
const scrape = async ({ http }: ChildApp): Promise<string> => (await fetch(`${http}/metrics`)).text();

async function started(starting: Promise<Server | Missing>): Promise<Server> {
  const server = await starting;
  if (server.reason !== undefined) throw new Error(server.reason);
  servers.push(server);
  return server;
}

function startApp(app: string, ...flags: readonly string[]): Promise<ChildApp> {
  const args = ['--http-port', '0', '--data-dir', newFolder(), ...flags];
  return ChildApp.start({ main: appMain(app), args });
}

async function startSystem(redis: Server, count: number, ...flags: readonly string[]): Promise<System> {
  const brokerFlags = ['--partitions', '2', '--redis-url', redis.url, '--offline-after-ms', '5000', ...flags];
  const { brokers } = await BrokerCluster.start(count, newFolder(), brokerFlags);
  const addresses = brokers.flatMap(({ grpc }) => ['--brokers', grpc]);
  const certified = await certificateFlags('gateway', 'g');
  const gatewayFlags = [...addresses, ...certified, '--config-redis-url', mainRedis.url];
  return { redis, brokers, gateway: await startApp('visualization-gateway', ...gatewayFlags) };
}

async function get<T>(api: string, path: string): Promise<T | undefined> {
  return ((await (await fetch(`${api}/api/v1/${path}`)).json()) as { readonly data?: T }).data;
}

async function alertsAt(api: string): Promise<readonly Alert[]> {
  return (await get<{ readonly alerts: readonly Alert[] }>(api, 'alerts'))?.alerts ?? [];
}

/** The summaries of the firing alerts, by name. */
async function firingAt(api: string): Promise<Record<string, string>> {
  const firing = (await alertsAt(api)).filter(({ state }) => state === 'firing');
  return Object.fromEntries(firing.map(({ labels, annotations }) => [labels.alertname, annotations.summary]));
}

async function sumOf(app: ChildApp, series: string): Promise<number> {
  const lines = (await scrape(app)).split('\n').filter((line) => line.startsWith(series));
  return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

/** The metrics that the `expr` fields of a rule file or a dashboard select. */
function metricsUsedBy(path: string): readonly string[] {
  const names = new Set<string>();
  parseYaml(readFileSync(path, 'utf8'), (key, value) => {
    if (key !== 'expr') return value;
    const selectors = reachOf(parse(String(value).replaceAll('$__rate_interval', '1m')), 0) ?? [];
    for (const { name, value: metric } of selectors.flatMap(({ matchers }) => matchers))
      if (name === METRIC_NAME) names.add(metric);
    return value;
  });
  return [...names];
}

/** Has three brokers, of which one is killed, and a misconfigured Redis. */
let cluster: System;
/** Has one broker and certificates, and loses its Redis and its Consul. */
let single: System;
/** The Redis of `cluster`, whose copy of the configuration both gateways read. */
let mainRedis: Server;
let consul: Server;
let configSync: ChildApp;
let agent: ChildApp;
let prometheus: Server;
let promtool: (args: readonly string[], input?: string) => { status: number | null; output: string };

beforeAll(async () => {
  const programs = await ensurePrometheusPrograms();
  if (programs.reason !== undefined) throw new Error(programs.reason);
  promtool = (args, input) => {
    const { status, stdout, stderr } = spawnSync(programs.paths.promtool, args, { input, encoding: 'utf8' });
    return { status, output: stdout + stderr };
  };
  mainRedis = await started(startRedis());
  await certifyAll();
  consul = await started(startConsul());
  single = await startSystem(await started(startRedis()), 1, '--consul-url', consul.url);
  uncertifyAll();
  cluster = await startSystem(mainRedis, 3);
  const brokers = cluster.brokers.flatMap(({ grpc }) => ['--brokers', grpc]);
  configSync = await startApp('config-sync', '--grpc-port', '0', '--redis-url', mainRedis.url, ...brokers);
  await configure(configSync, 'brokers/settings', {});
  agent = await startApp('agent', '--host-id', 'web-1', ...brokers);
  const job = (job_name: string, { brokers, gateway }: System, ...others: readonly ChildApp[]): object => ({
    job_name,
    static_configs: [{ targets: [...brokers, gateway, ...others].map(({ http }) => new URL(http).host) }],
  });
  const configuration = stringify({
    global: { scrape_interval: '5s' },
    rule_files: [RULE_FILE],
    scrape_configs: [job('ringwatch', cluster, configSync, agent), job('single', single)],
  });
  prometheus = await started(startPrometheus({ configuration }));
});

afterAll(async () => {
  await stopAll();
  await Promise.all(servers.map((server) => server.stop()));
});

describe('a healthy system', () => {
  test('promtool accepts the rule file', () => {
    expect(promtool(['check', 'rules', '--lint-fatal', RULE_FILE])).toMatchObject({ status: 0 });
  });

  test("promtool accepts every process's metrics", async () => {
    const processes = [cluster, single].flatMap(({ brokers, gateway }) => [...brokers, gateway]);
    for (const app of [...processes, configSync, agent])
      expect(promtool(['check', 'metrics'], await scrape(app))).toEqual({ status: 0, output: '' });
  });

  test('PromQL has every metric that a rule or the dashboard uses', async () => {
    const rules = join(newFolder(), 'access.json');
    writeFileSync(rules, JSON.stringify({ version: 1, roles: {}, tokens: {} }));
    const { brokers } = await BrokerCluster.start(1, newFolder(), ['--partitions', '1']);
    const embedded = brokers[0] as ChildApp;
    // The gauge about senders has a series only after a refusal.
    expect((await fetch(`${embedded.http}/api/v1/write`, { method: 'POST', body: 'invalid' })).ok).toBe(
      false,
    );
    const gateway = await startApp('visualization-gateway', '--brokers', embedded.grpc);
    const urlFile = join(newFolder(), 'url');
    writeFileSync(urlFile, embedded.http);
    const receivers = join(newFolder(), 'receivers.yml');
    writeFileSync(
      receivers,
      stringify({ receivers: [{ name: 'hook', type: 'webhook', url_file: urlFile }] }),
    );
    const flags = ['--access', rules, '--receivers', receivers, '--process-name', 'guarded'];
    const guarded = await startApp('visualization-gateway', '--brokers', embedded.grpc, ...flags);
    const scrapeConfig = join(newFolder(), 'prometheus.yml');
    // The gauges about scraping have series only during a fault.
    const jobs = [
      { job_name: 'empty' },
      { job_name: 'unsupported', ec2_sd_configs: [{ region: 'r' }] },
      {
        job_name: 'faulty',
        scrape_interval: '5s',
        static_configs: [{ targets: [new URL(embedded.http).host, 'not an address'] }],
        metric_relabel_configs: [{ target_label: '__name__', replacement: 'conflicting' }],
      },
    ];
    writeFileSync(scrapeConfig, stringify({ scrape_configs: jobs, remote_read: [{ url: embedded.http }] }));
    const scraper = await startApp(
      'agent',
      '--brokers',
      embedded.grpc,
      '--prometheus-config',
      scrapeConfig,
      '--skip-unsupported-jobs',
    );
    expect(promtool(['check', 'metrics'], await scrape(embedded))).toEqual({ status: 0, output: '' });
    const used = [RULE_FILE, DASHBOARD].flatMap(metricsUsedBy);
    expect(used).toEqual(expect.arrayContaining(['ringwatch_brokers_down', 'ringwatch_store_bytes']));
    // These metrics have series only during failures, which the specs silent-failures and losses cause.
    const transient = [
      'ringwatch_config_former_consul',
      'ringwatch_ha_pair_problem',
      'ringwatch_rule_failing',
      'ringwatch_history_loss_timestamp_seconds',
    ];
    // Only scheduled backups have series, as in the spec backup-overdue. The machine may lack ZFS.
    // The spec checks has the series of checks.
    // Few machines have all the devices and services of these rules. The specs in machines/ have each.
    const ofDevices = BUILT_IN_RULES.filter(({ group }) => /^ringwatch-host-(failures|limits)$/.test(group))
      .flatMap(({ expression }) => selectorsOf(parse(expression)))
      .map(({ name }) => name);
    const permanent = used.filter(
      (name) =>
        ![...transient, ...ofDevices].includes(name) && !/^ringwatch_backup_|zfs_arc_|^probe_/.test(name),
    );
    const missing = async (): Promise<readonly string[]> => {
      const apis = [apiOf(cluster), apiOf(single), `${gateway.http}/prometheus`];
      const names = await Promise.all(apis.map((api) => get<string[]>(api, 'label/__name__/values')));
      return permanent.filter((name) => !names.flat().includes(name));
    };
    await expect.poll(missing, { ...WAIT, timeout: 60_000 }).toEqual([]);
    await Promise.all([gateway.kill(), guarded.kill(), scraper.kill(), embedded.kill()]);
  });

  test('the histograms and request counters count', async () => {
    const counted = (series: string) => async (): Promise<number> => {
      const sums = await Promise.all(cluster.brokers.map((broker) => sumOf(broker, series)));
      return sums.reduce((a, b) => a + b);
    };
    for (const name of ['acknowledgement', 'fsync', 'store_write', 'query'])
      await expect.poll(counted(`ringwatch_${name}_duration_seconds_count`), WAIT).toBeGreaterThan(0);
    expect(await counted('ringwatch_grpc_requests_total')()).toBeGreaterThan(0);
    expect(await counted('ringwatch_http_requests_total{route="GET /metrics",code="200"')()).toBeGreaterThan(
      0,
    );
    expect(await counted('ringwatch_hosts_by_status')()).toBe(cluster.brokers.length);
    await expect.poll(counted('ringwatch_partitions_led'), WAIT).toBe(2);
  });

  test('no rule about ringwatch is pending or firing', async () => {
    // The disk is this machine's, and may really be nearly full.
    const isOurs = (name = ''): boolean => name.startsWith('Ringwatch') && !name.includes('Disk');
    for (const api of [apiOf(cluster), apiOf(single), prometheus.url]) {
      const names = async () => (await alertsAt(api)).map(({ labels }) => labels.alertname).filter(isOurs);
      await expect.poll(names, { ...WAIT, timeout: 45_000 }).toEqual([]);
    }
  });
});

describe('real faults', () => {
  let rejected: NodeJS.Timeout;

  beforeAll(async () => {
    const { port } = cluster.redis;
    await askRedis(port, 'setrange', 'filler', String(FILLER_BYTES), 'x');
    const used = Number(/used_memory:(\d+)/.exec(await askRedis(port, 'info', 'memory'))?.[1]);
    await askRedis(port, 'config', 'set', 'maxmemory', String(Math.round(used / 0.94)));
    await askRedis(port, 'config', 'set', 'maxmemory-policy', 'volatile-lru');
    await Promise.all([single.redis.kill(), consul.kill(), cluster.brokers[2]?.kill(), agent.kill()]);
    const body = JSON.stringify({ hostId: 'web-2', timestamp: 1, metrics: { load1: 1 } });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    const url = `${cluster.brokers[0]?.http}/api/v1/reports`;
    rejected = setInterval(() => void fetch(url, request).then((reply) => reply.text(), String), 500);
  });
  afterAll(() => clearInterval(rejected));

  test.each([
    ['hosts', 'an agent is killed', 'HostOffline', /^Host \S+ is offline$/],
    [
      'connection',
      'Redis is killed',
      'RingwatchRedisUnreachable',
      /^Redis of storage cluster main is unreachable from 1 /,
    ],
    ['connection', 'Consul is killed', 'RingwatchConsulUnreachable', /^Consul is unreachable from every /],
    ['performance', 'reports are too old', 'RingwatchReportsRejected', /^Brokers reject [\d.]+% of/],
    ['cluster', 'a broker is killed', 'RingwatchBrokerDown', /^Broker \S+-\d+ is down$/],
    [
      'storage',
      'Redis is nearly full',
      'RingwatchRedisMemoryHigh',
      /^Redis of storage cluster main uses 9[\d.]+% of/,
    ],
    [
      'storage',
      'Redis may evict keys',
      'RingwatchRedisEvictionEnabled',
      /cluster main has an eviction policy/,
    ],
  ])('%s: when %s, %s fires', async (group, _fault, name, summary) => {
    for (const api of [apiOf(group === 'connection' ? single : cluster), prometheus.url])
      await expect.poll(() => firingAt(api), WAIT).toMatchObject({ [name]: expect.stringMatching(summary) });
  });

  test('a Redis outage has one alert', async () => {
    for (const api of [apiOf(single), prometheus.url]) {
      const firing = (await alertsAt(api)).filter(({ state }) => state === 'firing');
      const names = firing.map(({ labels }) => labels.alertname ?? '');
      expect(names.filter((name) => /RedisUnreachable|Rule/.test(name))).toEqual([
        'RingwatchRedisUnreachable',
      ]);
    }
  });

  test('alerts and logs have the name of a killed broker', async () => {
    const name = `${hostname()}-${new URL(cluster.brokers[2]?.http ?? '').port}`;
    const named = (await alertsAt(apiOf(cluster))).filter(({ labels }) => labels.broker === name);
    expect(named.map(({ labels }) => labels.alertname)).toEqual([
      'RingwatchBrokerDown',
      'RingwatchUnderReplicated',
    ]);
    expect(cluster.brokers[0]?.lines.join('\n')).toContain(`"peerName":"${name}"`);
  });

  test('a killed broker is not an offline host, and failed connections are counted', async () => {
    const offline = (await alertsAt(apiOf(cluster))).filter(
      ({ labels }) => labels.alertname === 'HostOffline',
    );
    expect(offline.map(({ labels }) => labels.instance)).toEqual(['web-1']);
    for (const target of ['redis', 'redis_config', 'consul']) {
      const errors = `ringwatch_connection_errors_total{target="${target}"`;
      expect(await sumOf(single.brokers[0] as ChildApp, errors)).toBeGreaterThan(0);
    }
  });
});
