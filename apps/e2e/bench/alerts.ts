/**
 * Missed evaluations, and the CPU of one broker compared with Prometheus 3 on the same rules and data: 200
 * rules over the reports of 1,000 hosts, or the published rules in ECOSYSTEM_DIR over node exporter targets.
 *
 * 1. Both servers run at the same time. They hold ten minutes of data, and receive more every 15 s.
 * 2. The CPU of the rules is the CPU with rules minus the CPU of a preceding phase with ingest alone. The
 *    built-in rules are replaced by a constant and not counted. No two measured expressions are identical.
 * 3. The run fails if an evaluation fails, or if the servers have different numbers of active alerts.
 *
 * usage: npm run bench -- alerts [hosts, default 1000] [rules, 200] [measured intervals, 6] [--redis]
 *        npm run bench -- alerts published [targets, default 30] [measured intervals, 6] [--redis]
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { BUILT_IN_RULES } from '@ringwatch/alerting';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { startPrometheus, startRedis } from '../../../tools/services/index.mjs';
import { configure } from '../src/chaos/configuration.ts';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { appMain, turnOffSelfReports } from '../src/system.ts';
import { cpuMsOf } from '../src/process-usage.ts';
import { scrape } from '../src/scrape.ts';
import { SCRAPE_SECONDS } from './exporter-fleet.ts';
import { HISTORY_SECONDS, publishedWorkload, reportWorkload } from './rule-workloads.ts';

const BASELINE_SECONDS = 30;
const WARM_UP_INTERVALS = 2;
const BUILT_IN_INTERVAL_SECONDS = 15;
/** Covers the startup and the loading of the history. */
const SETUP_SECONDS = 180;
/** Alerts on noisy values may differ, because the servers evaluate at different times. */
const ALERTS_TOLERANCE = 0.3;
const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { redis: { type: 'boolean' } },
});
const isPublished = positionals[0] === 'published';
const hosts = Number(isPublished ? (positionals[1] ?? 30) : (positionals[0] ?? 1_000));
const ruleCount = isPublished ? 1 : Number(positionals[1] ?? 200);
const intervals = Number(positionals[2] ?? 6);
if (![hosts, ruleCount, intervals].every((value) => Number.isInteger(value) && value > 0))
  throw new Error('usage: npm run bench -- alerts [HOSTS RULES | published TARGETS] [INTERVALS] [--redis]');
const aheadSeconds = SETUP_SECONDS + BASELINE_SECONDS + (WARM_UP_INTERVALS + intervals) * SCRAPE_SECONDS;
const workload = isPublished
  ? await publishedWorkload(hosts)
  : reportWorkload(hosts, ruleCount, aheadSeconds);

turnOffSelfReports();
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-alerts-'));
const ruleFile = join(folder, 'rules.yaml');
writeFileSync(ruleFile, 'groups: []');
const prometheus = await required(startPrometheus({ configuration: `rule_files: ["${ruleFile}"]` }));
const redis = flags.redis === true ? await required(startRedis()) : undefined;
let sentUntil = Math.floor(Date.now() / 1_000) - HISTORY_SECONDS;

function print(name: string, value: number, unit: string, more: object = {}): void {
  console.log(JSON.stringify({ bench: 'alerts', name, value: Number(value.toPrecision(3)), unit, ...more }));
}

async function sendUntilNow(system: QuerySystem): Promise<void> {
  const from = sentUntil;
  sentUntil = Math.floor(Date.now() / 1_000);
  await workload.send(system, prometheus.url, from, sentUntil);
}

/** Sends data for `seconds`. @returns the cores that the broker with its store, and Prometheus, used. */
async function coresDuring(system: QuerySystem, seconds: number): Promise<number[]> {
  const cpuMs = (): number[] => [
    cpuMsOf(system.broker.pid) + (redis ? cpuMsOf(redis.pid) : 0),
    cpuMsOf(prometheus.pid),
  ];
  const startMs = performance.now();
  const before = cpuMs();
  for (let i = 1; i * SCRAPE_SECONDS <= seconds; i++) {
    await sendUntilNow(system);
    await delay(Math.max(0, startMs + i * SCRAPE_SECONDS * 1_000 - performance.now()));
  }
  return cpuMs().map((ms, i) => (ms - (before[i] as number)) / (performance.now() - startMs));
}

async function loadRules(sync: ChildApp): Promise<void> {
  const groups = workload.groups.map((group) => ({ interval: `${workload.intervalSeconds}s`, ...group }));
  writeFileSync(ruleFile, JSON.stringify({ groups }));
  process.kill(prometheus.pid, 'SIGHUP');
  await promisify(execFile)(process.execPath, [
    appMain('cli'),
    'rules',
    'import',
    '--config-sync',
    new URL(sync.http).host,
    ruleFile,
  ]);
}

async function countersOf({ broker }: QuerySystem): Promise<number[]> {
  const own = ['evaluations_total', 'evaluations_missed_total', 'evaluation_failures_total'];
  const theirs = ['evaluations_total', 'group_iterations_missed_total', 'evaluation_failures_total'];
  return [
    ...(await scrape(broker.http, ...own.map((name) => `ringwatch_rule_${name}`))),
    ...(await scrape(prometheus.url, ...theirs.map((name) => `prometheus_rule_${name}`))),
  ];
}

async function checkAlerts({ broker }: QuerySystem): Promise<void> {
  const [own = 0] = await scrape(broker.http, 'ringwatch_alerts');
  const response = await fetch(`${prometheus.url}/api/v1/alerts`);
  const { length } = ((await response.json()) as { data: { alerts: unknown[] } }).data.alerts;
  print('active alerts', own, 'alerts', { prometheus: length });
  if (Math.abs(own - length) > 5 + ALERTS_TOLERANCE * length) throw new Error('the alerts differ');
}

async function measure(sync: ChildApp, system: QuerySystem): Promise<void> {
  for (const { key } of BUILT_IN_RULES)
    await configure(sync, `alert-rules/${key}`, { expression: 'vector(0) > 0', severity: 'info' });
  await sendUntilNow(system);
  // The load of the history leaves garbage and compilation work, which would inflate the baseline.
  await coresDuring(system, SCRAPE_SECONDS);
  const baseline = await coresDuring(system, BASELINE_SECONDS);
  await loadRules(sync);
  await coresDuring(system, WARM_UP_INTERVALS * workload.intervalSeconds);
  const before = await countersOf(system);
  const seconds = intervals * workload.intervalSeconds;
  const total = await coresDuring(system, seconds);
  const counts = (await countersOf(system)).map((count, i) => count - (before[i] as number));
  const [all = 0, missed = 0, failed, theirEvaluated = 0, theirMissed, theirFailed] = counts;
  const evaluated = all - (BUILT_IN_RULES.length * seconds) / BUILT_IN_INTERVAL_SECONDS;
  const [cores = 0, theirCores = 0] = total.map((value, i) => value - (baseline[i] as number));
  print('evaluations', evaluated, 'evaluations', { prometheus: theirEvaluated });
  print('missed evaluations', missed, 'evaluations', { prometheusGroups: theirMissed });
  print('CPU of the rules: Prometheus', theirCores, 'cores');
  // A server that misses evaluations saves CPU, so the ratio is per evaluation.
  const ratio = Number((cores / evaluated / (theirCores / theirEvaluated)).toPrecision(3));
  print('CPU of the rules: ringwatch', cores, 'cores', { against: 'Prometheus', ratio });
  await checkAlerts(system);
  if (failed !== 0 || theirFailed !== 0) throw new Error(`evaluations failed: ${failed} and ${theirFailed}`);
}

try {
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(folder, 'sync')];
  const sync = await ChildApp.start({ main: appMain('config-sync'), args });
  const system = await QuerySystem.start(16, [
    '--consul-url',
    sync.http,
    ...(redis ? ['--redis-url', redis.url] : []),
  ]);
  await measure(sync, system);
  await system.stop();
} finally {
  await Promise.all([prometheus.stop(), redis?.stop(), stopAll()]);
}
