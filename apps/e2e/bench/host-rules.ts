/**
 * The evaluation time of the built-in rules about hosts, for a fleet whose agents report every second.
 *
 * 1. One broker receives ten minutes of reports, and then one every second.
 * 2. A host has the series that the agent's collector reads from a recorded machine with six file systems,
 *    extended to eight cores and 15 programs. Its counters grow steadily.
 * 3. One host in ten has all the faults that steady values can show, and one in a hundred falls silent.
 * 4. A rule's figure is the median of its evaluations after the first minute. It includes the queries of
 *    its holds and consumers, and the wait for the query thread. Rules that are due together share that
 *    thread, so the sum of a group is an upper bound of its cost.
 * 5. The run fails if a rule fails or misses an evaluation in that time, or if a healthy host has an alert.
 *
 * usage: npm run bench -- host-rules [--hosts 1000] [--seconds 120]
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { BUILT_IN_RULES } from '@ringwatch/alerting';
import { IngestStream } from '@ringwatch/broker-client';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { listRules } from '../src/alerts/alert-history.ts';
import { stateAt, type Shape } from '../src/alerts/machines/failure-shapes.ts';
import { KernelFiles } from '../src/alerts/machines/kernel-files.ts';
import { openAgent, type Reading } from '../src/alerts/machines/machine-readers.ts';
import { hostIdOf } from '../src/fleet/host-models.ts';
import { cpuSecondsOf } from '../src/process-usage.ts';
import { scrape } from '../src/scrape.ts';
import { appMain } from '../src/system.ts';
import { until } from '../src/until.ts';

const HISTORY_SECONDS = 600;
const WARM_UP_SECONDS = 60;
const CATCH_UP_SECONDS = 4;
const BATCH_REPORTS = 500;
const CORES = 8;
const PROGRAMS = 15;
const BROKER_FLAGS = ['--grpc-port=0', '--evaluate-rules'];
const COUNTERS = ['ringwatch_rule_evaluations_missed_total', 'ringwatch_rule_evaluation_failures_total'];

const { values: flags } = parseArgs({
  options: { hosts: { type: 'string', default: '1000' }, seconds: { type: 'string', default: '120' } },
});
const hosts = Number(flags.hosts);
const seconds = Number(flags.seconds);
if (!(hosts >= 100 && seconds >= 60))
  throw new Error('usage: npm run bench -- host-rules [--hosts N, at least 100] [--seconds N, at least 60]');
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-host-rules-'));
const isTroubled = (host: number): boolean => host % 10 === 0;

function print(name: string, value: number, unit: string, more: object = {}): void {
  const rounded = Number(value.toPrecision(3));
  console.log(JSON.stringify({ bench: 'host-rules', name, value: rounded, unit, hosts, ...more }));
}

function extend(reading: Reading): Reading {
  const values = new Map(
    [...reading].filter(([key, value]) => !key.startsWith('agent_') && !Number.isNaN(value)),
  );
  for (const [key, value] of reading)
    for (let cpu = 1; cpu < CORES; cpu++)
      if (key.includes('cpu="0"')) values.set(key.replace('"0"', `"${cpu}"`), value);
  for (let i = 0; i < PROGRAMS; i++)
    for (const name of ['program_cpu_ratio', 'program_resident_bytes'])
      values.set(`${name}{program="program-${i}",user="root"}`, i);
  return values;
}

/** Returns the values of a report by its second, from two readings of the machine. */
async function record(shape: Shape): Promise<(second: number) => Pick<Report, 'schema' | 'values'>> {
  const files = new KernelFiles(join(folder, shape));
  files.state = stateAt(shape, 0);
  const agent = openAgent(files);
  const read = async (): Promise<Reading> => {
    files.advance(240);
    return extend(await agent.read(240_000));
  };
  await read();
  const first = await read();
  const last = await read();
  await agent.stop();
  const schema = schemaOf([...first.keys()].sort());
  const valueOf = (key: string, second: number): number => {
    const start = first.get(key) as number;
    return start + (second * ((last.get(key) as number) - start)) / 240;
  };
  return (second) => ({ schema, values: packValues(schema.keys.map((key) => valueOf(key, second))) });
}

const busy = await record('lookalike');
const broken = await record('steady');
const start = (app: string, ...args: string[]): Promise<ChildApp> =>
  ChildApp.start({ main: appMain(app), args: ['--http-port=0', `--data-dir=${join(folder, app)}`, ...args] });
const broker = await start('broker', ...BROKER_FLAGS);
const gateway = await start('visualization-gateway', `--brokers=${broker.grpc}`);
await until('a ready broker', async () => (await fetch(`${broker.http}/readyz`)).ok);
const stream = new IngestStream({ brokers: [broker.grpc], key: 'host-rules' });
const firstSecond = Math.floor(Date.now() / 1_000) - HISTORY_SECONDS;
let sentSeconds = 0;
let silentFrom = Infinity;

function listReports(second: number): Report[] {
  const bodies = { busy: busy(second), broken: broken(second) };
  const reporting = Array.from({ length: hosts }, (_, host) => host).filter(
    (host) => host % 100 !== 0 || second < silentFrom,
  );
  return reporting.map((host) => ({
    ...bodies[isTroubled(host) ? 'broken' : 'busy'],
    hostId: hostIdOf(host),
    timestamp: firstSecond + second,
    intervalMs: 1_000,
    labels: {},
    late: false,
  }));
}

async function catchUp(): Promise<void> {
  while (firstSecond + sentSeconds < Date.now() / 1_000) {
    const length = Math.min(CATCH_UP_SECONDS, Math.ceil(Date.now() / 1_000) - firstSecond - sentSeconds);
    const reports = Array.from({ length }, (_, i) => listReports(sentSeconds + i)).flat();
    const sends = [];
    for (let i = 0; i < reports.length; i += BATCH_REPORTS)
      sends.push(stream.send(reports.slice(i, i + BATCH_REPORTS)));
    const [refusal] = (await Promise.all(sends)).flatMap(({ refusals }) => refusals);
    if (refusal !== undefined) throw refusal.fault;
    sentSeconds += length;
  }
}

/** By rule name and evaluation time. */
const durationsMs = new Map<string, Map<string, number>>();

async function report(forSeconds: number, observe?: () => Promise<void>): Promise<void> {
  const end = sentSeconds + forSeconds;
  for (let round = 1; sentSeconds < end; round++) {
    await delay(1_000 - (Date.now() % 1_000));
    await catchUp();
    if (round % 10 === 0) await observe?.();
  }
}

async function observeRules(): Promise<void> {
  for (const { name, lastEvaluation, evaluationTime, alerts } of await listRules(
    `${gateway.http}/prometheus`,
  )) {
    const known = durationsMs.get(name) ?? new Map<string, number>();
    durationsMs.set(name, known.set(lastEvaluation, 1_000 * evaluationTime));
    const wrong = alerts.find(
      ({ labels }) => !isTroubled(Number(/^host-(\d+)$/.exec(labels['instance'] ?? '')?.[1] ?? 0)),
    );
    if (wrong?.state === 'firing') throw new Error(`a healthy host has ${JSON.stringify(wrong.labels)}`);
  }
}

function medianMsOf(name: string): number {
  const sorted = [...(durationsMs.get(name)?.values() ?? [])].sort((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}

try {
  await catchUp();
  await report(WARM_UP_SECONDS);
  silentFrom = sentSeconds;
  const before = await scrape(broker.http, ...COUNTERS);
  const cpuSeconds = cpuSecondsOf(broker.pid);
  await report(seconds, observeRules);
  print('CPU of the broker, with its ingest', (cpuSecondsOf(broker.pid) - cpuSeconds) / seconds, 'cores');
  const rules = BUILT_IN_RULES.filter(({ group }) => group.startsWith('ringwatch-host'));
  for (const group of new Set(rules.map((rule) => rule.group))) {
    const members = rules.filter((rule) => rule.group === group);
    const names = members.map(({ name }) => name).sort((a, b) => medianMsOf(b) - medianMsOf(a));
    const totalMs = names.reduce((sum, name) => sum + medianMsOf(name), 0);
    print(`all rules of ${group}`, totalMs, 'ms', {
      rules: names.length,
      intervalMs: members[0]?.intervalMs,
    });
    for (const name of names.slice(0, 3)) print(name, medianMsOf(name), 'ms');
  }
  const alerts = (await listRules(`${gateway.http}/prometheus`)).flatMap((rule) => rule.alerts);
  print('active alerts', alerts.length, 'alerts');
  for (const name of ['data_missing', 'top_consumer'])
    print(`alerts with ${name}`, alerts.filter(({ annotations }) => name in annotations).length, 'alerts');
  const after = await scrape(broker.http, ...COUNTERS);
  for (const [i, name] of COUNTERS.entries()) {
    const count = Number(after[i]) - Number(before[i]);
    print(name, count, 'evaluations');
    if (count !== 0) process.exitCode = 1;
  }
} finally {
  stream.close();
  await stopAll();
}
