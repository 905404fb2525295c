/** Writes an agent's disk buffers with a release's own classes. A running agent would measure the machine. */
import { appendFileSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packValues, schemaOf, type PlainReport, type Report } from '@ringwatch/metrics';
import { findLibrary } from '../../../../tools/services/projects.mjs';
import type { WrittenSeries } from '../prometheus/remote-write.ts';
import type { FixtureId } from './fixture.ts';

export interface BufferOptions {
  readonly checkout: string;
  readonly data: string;
  /** A killed agent leaves a torn record. */
  readonly stop: FixtureId['stop'];
  readonly nowMs: () => number;
}

type BufferClass = new (options: object) => { append(record: object): void; close(): void };
type HostSamplesClass = new (hostId: string) => { add(key: string, timeMs: number, value: number): void };

export async function writeReportBuffer(
  options: BufferOptions,
  reports: readonly PlainReport[],
): Promise<void> {
  const DiskBuffer = await load<BufferClass>(options, 'apps/agent/src/buffer/disk-buffer.ts', 'DiskBuffer');
  const records = reports.map((report) => [columnsOf(report)]);
  writeRecords(options, DiskBuffer, 'buffer', records);
}

/** Writes one record per scrape. All series must have the same timestamps. */
export async function writeSampleBuffer(
  options: BufferOptions,
  hostId: string,
  series: readonly WrittenSeries[],
): Promise<void> {
  const SampleBuffer = await load<BufferClass>(
    options,
    'apps/agent/src/scraping/sample-buffer.ts',
    'SampleBuffer',
  );
  const samplesModule = findMainModule(options.checkout, 'samples');
  const HostSamples = await load<HostSamplesClass>(options, samplesModule, 'HostSamples');
  const { listSamples } = await importFile<{ listSamples?: (samples: object) => object }>(
    options,
    samplesModule.replace('index.js', 'internal.js'),
  );
  const records = (series[0]?.timesMs ?? []).map((timeMs, i) => {
    const samples = new HostSamples(hostId);
    for (const one of series) samples.add(keyOf(one), timeMs, one.values[i] as number);
    // Release 0eb16cb reads `samples`, releases up to 0.3.0 read `hosts`, and later ones read `groups`.
    return { samples, hosts: [samples], groups: listSamples?.(samples), metadata: [] };
  });
  writeRecords(options, SampleBuffer, 'sample-buffer', records);
}

function findMainModule(checkout: string, library: string): string {
  return join(findLibrary(checkout, library), 'dist/index.js');
}

async function load<T>(options: BufferOptions, path: string, name: string): Promise<T> {
  const { checkout } = options;
  // Up to release 0eb16cb, the buffers were a part of the agent.
  const found = existsSync(join(checkout, path)) ? path : findMainModule(checkout, 'shipping');
  const exports = await importFile<Record<string, T>>(options, found);
  return exports[name] as T;
}

/** A file that the release lacks has no exports. */
async function importFile<T>({ checkout }: BufferOptions, path: string): Promise<Partial<T>> {
  const file = join(checkout, path);
  return existsSync(file) ? ((await import(pathToFileURL(file).href)) as T) : {};
}

function writeRecords(
  { data, stop, nowMs }: BufferOptions,
  Queue: BufferClass,
  name: string,
  records: readonly object[],
): void {
  const folder = join(data, 'agent', name);
  const clock = { nowMs, monotonicMs: () => performance.now() };
  const buffer = new Queue({ folder, bytesMax: 1e6, ageMaxMs: 1e9, clock, segmentBytes: 600 });
  for (const record of records) buffer.append(record);
  buffer.close();
  if (stop === 'killed')
    appendFileSync(join(folder, readdirSync(folder).sort().at(-1) as string), 'torn record');
}

function keyOf({ labels: { __name__: name, ...labels } }: WrittenSeries): string {
  const pairs = Object.entries(labels).map(([label, value]) => `${label}=${JSON.stringify(value)}`);
  return `${name}{${pairs.sort().join(',')}}`;
}

/** Keeps the series keys as they are written. */
function columnsOf({ hostId, timestamp, intervalMs = 0, labels, metrics }: PlainReport): Report {
  const schema = schemaOf(Object.keys(metrics));
  const values = packValues(schema.keys.map((key) => metrics[key] as number));
  return { hostId, timestamp, intervalMs, labels, schema, values, late: false };
}
