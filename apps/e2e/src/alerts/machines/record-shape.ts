/** Records the series that the built-in rules see during one shape of failure. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BUILT_IN_RULES } from '@ringwatch/alerting';
import { MemorySource, parse, parseSelector, selectorsOf, type Labels } from '@ringwatch/promql';
import { REPAIR_MINUTE, stateAt, type Shape } from './failure-shapes.ts';
import { KernelFiles } from './kernel-files.ts';
import { openAgent, openExporter, type Reading } from './machine-readers.ts';
import type { MachineState } from './machine-state.ts';

const MINUTE = 60_000;
const MACHINE_STEP_MS = 30_000;
const TARGET_STEP_MS = 15_000;
/** Stands for a time without a sample or a staleness marker. */
const NO_SAMPLE = Number.NEGATIVE_INFINITY;
export const FAILURE_MS = 2 * MINUTE;
export const REPAIR_MS = FAILURE_MS + REPAIR_MINUTE * MINUTE;
export const END_MS = REPAIR_MS + 18 * MINUTE;

const SELECTORS = BUILT_IN_RULES.flatMap(({ expression }) => selectorsOf(parse(expression)));
/** The holds also read `disk_io_in_flight` or `node_disk_io_now`. */
const isRead = (name: string): boolean =>
  name.includes('disk_io_') || SELECTORS.some((selector) => selector.name === name);

const stateAtMs = (shape: Shape, timeMs: number): MachineState =>
  stateAt(shape, (timeMs - FAILURE_MS) / MINUTE);

/** Reads a machine as the hosts `agent`, `exporter` (through two replicas) and `both`. */
export async function recordMachines(shape: Shape): Promise<MemorySource> {
  const files = new KernelFiles(mkdtempSync(join(tmpdir(), 'ringwatch-machine-')));
  files.advance(MACHINE_STEP_MS / 1_000);
  const agent = openAgent(files);
  const exporter = await openExporter(files);
  const reports: Reading[] = [];
  const scrapes: Reading[] = [];
  try {
    for (let timeMs = 0; timeMs <= END_MS; timeMs += MACHINE_STEP_MS) {
      files.state = stateAtMs(shape, timeMs);
      files.advance(MACHINE_STEP_MS / 1_000);
      const [report, scrape] = await Promise.all([
        agent.read(MACHINE_STEP_MS),
        exporter.read(MACHINE_STEP_MS),
      ]);
      reports.push(report);
      scrapes.push(scrape);
    }
  } finally {
    await Promise.all([agent.stop(), exporter.stop()]);
  }
  const source = new MemorySource();
  const agents = ['agent', 'both'].map((instance) => ({ job: 'ringwatch', instance }));
  const replicas = ['a', 'b'].map((replica) => ({ job: 'node', instance: 'exporter:9100', replica }));
  store(source, reports, MACHINE_STEP_MS, agents);
  store(source, scrapes, MACHINE_STEP_MS, [...replicas, { job: 'node', instance: 'both:9100' }]);
  return source;
}

/** Returns the results of scrapes and checks, and the status of an agent. */
export function recordTargets(shape: Shape): MemorySource {
  const exporter = '{job="node",instance="exporter:9100"}';
  const check = '{job="checks",instance="https://shop.example"}';
  const readings: Reading[] = [];
  for (let timeMs = 0; timeMs <= END_MS; timeMs += TARGET_STEP_MS) {
    const { reach, isTargetUp, isSiteUp, certificateDays } = stateAtMs(shape, timeMs);
    const reading = new Map([
      ['up{job="ringwatch",instance="agent"}', Number(reach === 'up')],
      ['up{job="sql",instance="db:9187"}', Number(isTargetUp)],
      [`probe_success${check}`, Number(isSiteUp)],
      [`probe_ssl_earliest_cert_expiry${check}`, timeMs / 1_000 + certificateDays * 86_400],
      [`up${exporter}`, Number(reach === 'up')],
      [`node_load1${exporter}`, reach === 'up' ? 1 : Number.NaN],
    ]);
    if (reach === 'silent') for (const name of ['up', 'node_load1']) reading.set(name + exporter, NO_SAMPLE);
    readings.push(reading);
  }
  const source = new MemorySource();
  store(source, readings, TARGET_STEP_MS, [{}]);
  return source;
}

/** Adds the series that the rules read, with a staleness marker where a series is absent or NaN. */
function store(
  source: MemorySource,
  readings: readonly Reading[],
  stepMs: number,
  targets: readonly Labels[],
): void {
  for (const key of new Set(readings.flatMap((reading) => [...reading.keys()]))) {
    if (!isRead(key.replace(/\{.*/, ''))) continue;
    const pairs = parseSelector(key).map(({ name, value }) => [name, value] as const);
    const labels = Object.fromEntries(pairs.filter(([, value]) => value !== ''));
    const samples = readings.map((reading, step): [number, number | 'stale'] => {
      const value = reading.get(key) ?? Number.NaN;
      return [step * stepMs, Number.isNaN(value) ? 'stale' : value];
    });
    const taken = samples.filter(([, value]) => value !== NO_SAMPLE);
    for (const target of targets) source.add({ ...labels, ...target }, taken);
  }
}
