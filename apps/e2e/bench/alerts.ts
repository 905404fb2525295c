/**
 * 200 alerting rules over 1,000 hosts, every 15 s: missed evaluations, and the CPU of one broker compared
 * with Prometheus 3 on the same rules and reports.
 *
 * 1. Both servers run at the same time. They hold ten minutes of reports, and receive more every 15 s.
 * 2. The CPU of the rules is the CPU with rules minus the CPU of a preceding phase with ingest alone. The
 *    built-in rules are replaced by a constant and not counted. No two measured expressions are identical.
 * 3. The run fails if an evaluation fails, or if the servers have different numbers of active alerts.
 *
 * usage: npm run bench -- alerts [hosts, default 1000] [rules, 200] [measured intervals, 6]
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { BUILT_IN_RULES } from '@ringwatch/alerting';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { startPrometheus } from '../../../tools/services/index.mjs';
import { configure } from '../src/chaos/configuration.ts';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { appMain, turnOffSelfReports } from '../src/system.ts';
import { cpuMsOf } from '../src/process-usage.ts';
import { scrape } from '../src/scrape.ts';
import { QueryData } from './query-data.ts';

const INTERVAL_SECONDS = 15;
const HISTORY_SECONDS = 600;
const BASELINE_INTERVALS = 2;
const WARM_UP_INTERVALS = 2;
/** Covers the startup and the loading of the history. */
const SETUP_SECONDS = 180;
/** Alerts on noisy values may differ, because the servers evaluate at different times. */
const ALERTS_TOLERANCE = 0.3;
/** Each function returns a different expression for each `n` from 0 to 1. Few hosts match. */
const SHAPES: readonly ((n: number) => string)[] = [
  (n) => `load1 > ${8.5 + n}`,
  (n) => `memory_available_bytes / memory_total_bytes < ${0.1 + n / 10}`,
  (n) => `avg_over_time(load5[5m]) > ${8.5 + n}`,
  (n) => `avg by (instance) (rate(cpu_seconds_total{mode="iowait"}[5m])) > ${0.2 + n}`,
  (n) => `rate(request_seconds_sum[5m]) / rate(request_seconds_count[5m]) > ${0.5 + n}`,
];

const [hosts = 1_000, ruleCount = 200, intervals = 6] = process.argv.slice(2).map(Number);
if (![hosts, ruleCount, intervals].every((value) => Number.isInteger(value) && value > 0))
  throw new Error('usage: npm run bench -- alerts [HOSTS] [RULES] [INTERVALS]');
const rules = Array.from({ length: ruleCount }, (_, i) => ({
  name: `Rule${i}`,
  expression: (SHAPES[i % SHAPES.length] as (typeof SHAPES)[number])(i / ruleCount),
  summary: '{{ $labels.instance }} is at {{ $value | humanize }}',
}));
const aheadSeconds = SETUP_SECONDS + (BASELINE_INTERVALS + WARM_UP_INTERVALS + intervals) * INTERVAL_SECONDS;
const end = Math.ceil((Date.now() / 1_000 + aheadSeconds) / 60) * 60;
const data = new QueryData({ hosts, hours: (HISTORY_SECONDS + aheadSeconds + 60) / 3_600, days: 0, end });

turnOffSelfReports();
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-alerts-'));
const ruleFile = join(folder, 'rules.yaml');
writeFileSync(ruleFile, 'groups: []');
const prometheus = await required(startPrometheus({ configuration: `rule_files: ["${ruleFile}"]` }));
let sentUntil = data.start;

function print(name: string, value: number, unit: string, more: object = {}): void {
  console.log(JSON.stringify({ bench: 'alerts', name, value: Number(value.toPrecision(3)), unit, ...more }));
}

async function sendUntilNow(system: QuerySystem): Promise<void> {
  const from = sentUntil;
  sentUntil = Math.floor(Date.now() / 1_000);
  await system.send(data.reports(hosts, from, sentUntil));
  for (const body of data.writeRequests(from, sentUntil)) await remoteWrite(prometheus.url, body);
}

/** Sends reports for `count` intervals. @returns the cores that the broker and Prometheus used. */
async function coresDuring(system: QuerySystem, count: number): Promise<number[]> {
  const pids = [system.broker.pid, prometheus.pid];
  const [startMs, before] = [performance.now(), pids.map(cpuMsOf)];
  for (let i = 1; i <= count; i++) {
    await sendUntilNow(system);
    await delay(Math.max(0, startMs + i * INTERVAL_SECONDS * 1_000 - performance.now()));
  }
  return pids.map((pid, i) => (cpuMsOf(pid) - (before[i] as number)) / (performance.now() - startMs));
}

/** Prometheus gets groups of five rules, so that it spreads them over the interval too. */
async function loadRules(sync: ChildApp): Promise<void> {
  const size = SHAPES.length;
  const file = Array.from({ length: Math.ceil(ruleCount / size) }, (_, i) => ({
    name: `group${i}`,
    interval: `${INTERVAL_SECONDS}s`,
    rules: rules.slice(i * size, (i + 1) * size).map(({ name: alert, expression: expr, summary }) => {
      return { alert, expr, for: '30s', labels: { severity: 'warning' }, annotations: { summary } };
    }),
  }));
  writeFileSync(ruleFile, JSON.stringify({ groups: file }));
  process.kill(prometheus.pid, 'SIGHUP');
  for (const { name, ...rule } of rules)
    await configure(sync, `alert-rules/${name}`, { ...rule, forMs: 30_000, severity: 'warning' });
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
  const baseline = await coresDuring(system, BASELINE_INTERVALS);
  await loadRules(sync);
  await coresDuring(system, WARM_UP_INTERVALS);
  const before = await countersOf(system);
  const total = await coresDuring(system, intervals);
  const counts = (await countersOf(system)).map((count, i) => count - (before[i] as number));
  const [all = 0, missed = 0, failed, theirEvaluated = 0, theirMissed, theirFailed] = counts;
  const evaluated = all - BUILT_IN_RULES.length * intervals;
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
  const system = await QuerySystem.start(16, ['--consul-url', sync.http]);
  await measure(sync, system);
  await system.stop();
} finally {
  await Promise.all([prometheus.stop(), stopAll()]);
}
