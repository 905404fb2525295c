/** The rules about a machine's failures and limits, on what the agent and node exporter read of it. */
// @module-tag node-exporter
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BUILT_IN_RULES, compileTemplate, stepRule, type Rule } from '@ringwatch/alerting';
import { evaluate, MemorySource, parse, parseSelector, type Labels } from '@ringwatch/promql';
import { beforeAll, expect, test } from 'vitest';
import { KernelFiles } from './kernel-files.ts';
import { openAgent, openExporter, type Reading } from './machine-readers.ts';

const MINUTE = 60_000;
const STEP_MS = 30_000;
/** Each of the first two periods outlasts the slowest rule. */
const BROKEN_MS = 40 * MINUTE;
const REPAIRED_MS = 75 * MINUTE;
const END_MS = 96 * MINUTE;

/** The summary of each rule's alert at the end of the fault, without the host's name. */
const SUMMARIES: Readonly<Record<string, string>> = {
  HostServiceFailed: 'Unit backup.service on HOST has failed',
  HostServiceRestarting: 'Service shop.service on HOST has restarted 20 times in 5 minutes',
  HostRaidDegraded: 'RAID array md0 on HOST lacks 1 of its disks',
  HostRaidDiskFailed: 'RAID array md0 on HOST has 1 failed disk(s)',
  HostProcessOomKilled: 'Host HOST has killed 10 process(es) for lack of memory in 5 minutes',
  HostMemoryCorrupted: 'Host HOST has 8kiB of corrupt memory',
  HostClockUnsynchronised: 'The clock of HOST is not synchronised',
  HostClockOffsetHigh: 'The clock of HOST differs from its time source by 250ms',
  HostTextFileUnreadable: 'Node exporter on HOST cannot read a text file',
  HostFilesystemBecameReadOnly: 'File system /remounted on HOST has become read-only',
  HostFilesystemFailing: 'File system /failing on HOST returns errors or does not respond',
  HostLinkFlapping: 'Interface eth0 of HOST has gone down or up 9 times in 5 minutes',
  HostBondDegraded: 'Bond bond0 of HOST lacks 1 of its links',
  HostCpuSaturated: 'The CPU of HOST is 95% busy',
  HostCpuStolen: 'The hypervisor withholds 30% of the CPU time of HOST',
  HostOverloaded: 'Host HOST has a load of 4.5 tasks per core',
  HostMemoryLimitNear: 'Host HOST uses 97% of its memory limit',
  HostSwapNearlyFull: 'Host HOST uses 98.44% of its swap space',
  HostMajorFaultsHigh: 'Host HOST has 900 major page faults per second',
  HostMemoryStalled: 'All tasks of HOST wait for memory 30% of the time',
  HostIoStalled: 'All tasks of HOST wait for I/O 70% of the time',
  HostDiskSaturated: 'Disk sda of HOST is always busy, with 32 requests in its queue',
  HostOpenFilesNearLimit: 'Host HOST uses 90% of its file handles',
  HostInodesNearlyExhausted: 'File system /data on HOST has 5.9% of its inodes free',
  HostInodesExhaustedWithinADay: 'File system /data on HOST will have no free inode in 1h 38m 20s',
  HostPacketErrorsHigh: 'Interface eth0 of HOST has errors in 5% of its packets',
  HostPacketDropsHigh: 'Interface eth0 of HOST drops 5% of its packets',
  HostLinkSaturated: 'Interface eth0 of HOST uses 95% of its bandwidth',
  HostConntrackNearlyFull: 'The connection tracking table of HOST is 95% full',
  HostListenQueueOverflowing: 'Host HOST drops 20 TCP connections per second at a full accept queue',
  HostUdpBufferOverflowing: 'Host HOST drops 200 UDP datagrams per second at a full receive buffer',
};
const ONLY_EXPORTER = ['HostClockOffsetHigh', 'HostTextFileUnreadable', 'HostBondDegraded'];
const ONLY_AGENT = ['HostMemoryLimitNear'];

const RULES = BUILT_IN_RULES.filter(({ group }) => /^ringwatch-host-(failures|limits)$/.test(group));
const EXPRESSIONS = RULES.map(({ expression }) => expression).join();
const source = new MemorySource();

/** Adds the series that the rules read, with a staleness marker where a series ends. */
function store(readings: readonly Reading[], ...targets: readonly Labels[]): void {
  for (const key of new Set(readings.flatMap((reading) => [...reading.keys()]))) {
    if (!EXPRESSIONS.includes(key.replace(/\{.*/, '{'))) continue;
    const pairs = parseSelector(key).map(({ name, value }) => [name, value] as const);
    const labels = Object.fromEntries(pairs.filter(([, value]) => value !== ''));
    const samples = readings.map((reading, step): [number, number | 'stale'] => {
      const value = reading.get(key) ?? Number.NaN;
      return [step * STEP_MS, Number.isNaN(value) ? 'stale' : value];
    });
    for (const target of targets) source.add({ ...labels, ...target }, samples);
  }
}

beforeAll(async () => {
  const files = new KernelFiles(mkdtempSync(join(tmpdir(), 'ringwatch-machine-')));
  files.advance(STEP_MS / 1_000);
  const agent = openAgent(files);
  const exporter = await openExporter(files);
  const reports: Reading[] = [];
  const scrapes: Reading[] = [];
  for (let timeMs = 0; timeMs <= END_MS; timeMs += STEP_MS) {
    files.condition = timeMs > BROKEN_MS && timeMs <= REPAIRED_MS ? 'broken' : 'busy';
    files.advance(STEP_MS / 1_000);
    reports.push(await agent.read(STEP_MS));
    scrapes.push(await exporter.read(STEP_MS));
  }
  await Promise.all([agent.stop(), exporter.stop()]);
  store(reports, { job: 'ringwatch', instance: 'agent' }, { job: 'ringwatch', instance: 'both' });
  const replicas = ['a', 'b'].map((replica) => ({ job: 'node', instance: 'exporter:9100', replica }));
  store(scrapes, ...replicas, { job: 'node', instance: 'both:9100' });
}, 120_000);

/** Evaluates the rule over the whole time, without the evaluator's holds. */
async function replay(rule: Rule): Promise<ReturnType<typeof stepRule>[]> {
  const { expression, intervalMs } = rule;
  const time = { startMs: 0, endMs: END_MS, stepMs: intervalMs };
  const { value } = await evaluate(parse(expression), { source, time });
  const states: ReturnType<typeof stepRule>[] = [];
  for (let timeMs = 0; timeMs <= END_MS; timeMs += intervalMs) {
    const samples = ('series' in value ? value.series : []).flatMap(({ labels, timestamps, values }) => {
      const at = timestamps.indexOf(timeMs);
      return at < 0 ? [] : [{ labels, value: values[at] as number }];
    });
    const before = states.at(-1) ?? new Map();
    states.push(
      stepRule(rule, before, { timeMs, samples, expand: (text, one) => compileTemplate(text)(one) }),
    );
  }
  return states;
}

test('every rule of these groups has a fault, and is a warning', () => {
  expect(RULES.map(({ name }) => name)).toEqual(Object.keys(SUMMARIES));
  expect(new Set(RULES.map(({ labels }) => labels['severity']))).toEqual(new Set(['warning']));
});

test.each(RULES)('$name is quiet on a busy machine, fires once per machine, and resolves', async (rule) => {
  const states = await replay(rule);
  const until = (timeMs: number) => states.slice(0, timeMs / rule.intervalMs + 1);
  const fired = (timeMs: number) => {
    const alerts = new Map(until(timeMs).flatMap((state) => [...state]));
    return [...alerts.values()].filter(({ firedAtMs }) => firedAtMs !== undefined);
  };
  expect(fired(BROKEN_MS)).toEqual([]);

  const isOfExporter = ONLY_EXPORTER.includes(rule.name);
  const expected = [
    ...(isOfExporter ? ['node both'] : ['ringwatch agent', 'ringwatch both']),
    ...(ONLY_AGENT.includes(rule.name) ? [] : ['node exporter']),
  ];
  const hosts = fired(END_MS).map(({ labels }) => `${labels['job']} ${labels['instance']}`);
  expect(hosts.toSorted()).toEqual(expected.toSorted());
  for (const { labels, annotations } of fired(REPAIRED_MS))
    expect(annotations['summary']).toBe(SUMMARIES[rule.name]?.replace('HOST', labels['instance'] ?? ''));
  expect(fired(END_MS).filter(({ resolvedAtMs }) => resolvedAtMs === undefined)).toEqual([]);
});

test("the first samples of a new agent's idle CPU raise no pending alert", async () => {
  const fresh = new MemorySource();
  const target = { job: 'ringwatch', instance: 'new' };
  const seconds = [1, 2, 3].map((second): [number, number] => [1_000 * second, 1_000 + second]);
  fresh.add({ ...target, __name__: 'cpu_seconds_total', cpu: '0', mode: 'idle' }, seconds);
  fresh.add({ ...target, __name__: 'uptime_seconds' }, seconds);
  const { expression } = RULES.find(({ name }) => name === 'HostCpuSaturated')!;
  const { value } = await evaluate(parse(expression), { source: fresh, time: 3_000 });
  expect(value).toMatchObject({ series: [] });
});
