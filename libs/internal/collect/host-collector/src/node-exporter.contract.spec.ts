/**
 * Compares the agent's values with those of a real node exporter on this machine.
 *
 * The agent is read between two scrapes. A counter must lie between the two scraped values, whatever the
 * load. A gauge can move both ways meanwhile, so it gets a tolerance and must agree in one of many rounds.
 */
// @module-tag node-exporter
import {
  EXPORTER_ALIASES,
  formatSeriesKey,
  isCounter,
  parseSeriesKey,
  type Labels,
} from '@ringwatch/metrics';
import { afterAll, expect, test, vi } from 'vitest';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { startNodeExporter } from '../../../../../tools/services/index.mjs';
import { writeTree } from './fixture-tree.suite.ts';
import { HostCollector } from './host-collector.ts';
import { parseTextfile } from './textfile/parse-textfile.ts';

type Values = ReadonlyMap<string, number>;

const AGENT_ONLY =
  /^(agent|cgroup|process_group|program|temperature|uptime|textfile|zfs_arc|memory_limit)_|_estimated$/;
/**
 * Node exporter reads systemd only on request, and judges the clock by another field of adjtimex. It has no
 * `md_broken`, and not all its releases have `Hugetlb`.
 */
const NOT_COMPARABLE = /^(systemd_|timex_|md_broken)|"Hugetlb"/;
const TCPSTAT_SUCCESS = 'node_scrape_collector_success{collector="tcpstat"}';
/** Gauges of a few units, which the two programs change by running. */
const SMALL_COUNTS = /^(processes_|tcp_sockets|tcp_connections|sockstat|disk_io_in_flight)/;

const textfileDir = writeTree({ 'a.prom': '# TYPE node_jobs gauge\nnode_jobs{b="x\\"y",a="1"} 1.5e3\n' });
const exporter = await startNodeExporter({
  args: [
    '--collector.tcpstat',
    '--no-collector.netdev.netlink',
    '--collector.filesystem.mount-points-exclude=^$',
    '--collector.diskstats.device-exclude=^$',
    `--collector.textfile.directory=${textfileDir}`,
  ],
});
afterAll(() => (exporter.reason === undefined ? exporter.stop() : undefined));

async function scrape(url: string): Promise<Values> {
  const text = await (await fetch(`${url}/metrics`)).text();
  const lines = text.split('\n').filter((line) => line.startsWith('node_') && line.length < 500);
  const values = new Map<string, number>();
  for (const [key, value] of parseTextfile(Buffer.from(`${lines.join('\n')}\n`), Infinity)) {
    const { name, labels } = parseSeriesKey(key);
    const shared = labels.filter(
      ([label]) => !/^node_filesystem_(?!readonly)/.test(name) || label !== 'device',
    );
    values.set(formatSeriesKey(name, Object.fromEntries(shared)), value);
  }
  return values;
}

function exporterKeyOf(key: string): string {
  const { name, labels: pairs } = parseSeriesKey(key);
  const labels: Labels = Object.fromEntries(pairs);
  if (name === 'node_jobs') return key;
  const alias = EXPORTER_ALIASES.find(
    ({ source, where = {} }) =>
      source === name && Object.entries(where).every(([label, value]) => labels[label] === value),
  );
  const kept = pairs.filter(([label]) => alias?.where?.[label] === undefined);
  return formatSeriesKey(alias?.name ?? name, Object.fromEntries(kept));
}

/** Uses a new collector, so that the slow sources are read now. Its stopped clock never times them out. */
async function collect(): Promise<Values> {
  const collector = new HostCollector(new MemoryLogger(), '/', { textfileDir, clock: new FakeClock() });
  const complete = async (): Promise<Values | false> => {
    const values = await collector.collect();
    return values.has('node_jobs{a="1",b="x\\"y"}') && values;
  };
  try {
    return await vi.waitUntil(complete, { timeout: 90_000 });
  } finally {
    await collector.drain();
    collector.close();
  }
}

function toleranceOf(key: string, value: number): number {
  if (isCounter(key)) return value * 1e-12;
  return SMALL_COUNTS.test(key) ? Math.max(2, value * 0.1) : value * 0.01;
}

test("every series that both programs have agrees with node exporter's value", async () => {
  if (exporter.reason !== undefined) throw new Error(exporter.reason);
  const agreed = new Set<string>();
  const round = async (): Promise<string[]> => {
    const [before, own, after] = [await scrape(exporter.url), await collect(), await scrape(exporter.url)];
    const differences: string[] = [];
    for (const [key, value] of own) {
      if (AGENT_ONLY.test(key) || NOT_COMPARABLE.test(key) || agreed.has(key)) continue;
      // Node exporter needs the kernel's inet_diag module for TCP states.
      if (key.startsWith('tcp_sockets') && after.get(TCPSTAT_SUCCESS) === 0) continue;
      // Node exporter omits a TCP state that no socket has.
      const absent = key.startsWith('tcp_sockets') ? 0 : Number.NaN;
      const bounds = [before, after].map((values) => values.get(exporterKeyOf(key)) ?? absent);
      const tolerance = toleranceOf(key, value);
      if (value >= Math.min(...bounds) - tolerance && value <= Math.max(...bounds) + tolerance)
        agreed.add(key);
      else differences.push(`${key} is ${value}, node exporter has ${bounds.join(' and ')}`);
    }
    return differences;
  };
  await expect.poll(round, { timeout: 150_000, interval: 200 }).toEqual([]);
  const names = new Set([...agreed].map((key) => parseSeriesKey(key).name));
  const always = [
    'cpu_seconds_total',
    'load1',
    'memory_total_bytes',
    'uname_info',
    'boot_time_seconds',
    'meminfo_bytes',
    'vmstat_total',
    'netstat_total',
    'sockstat',
    'open_files',
    'tcp_sent_segments_total',
    'node_jobs',
  ];
  expect([...names]).toEqual(expect.arrayContaining(always));
  console.info(`${agreed.size} series of ${names.size} metrics agree`);
});
