import { readFileSync } from 'node:fs';
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { encodeBlock, packValues, schemaOf } from '@ringwatch/metrics';
import { HostSamples } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import { controlEntry, reportsEntry } from './entry.ts';
import * as partition from './index.ts';
import { SampleEntryWriter } from './samples/sample-entry-writer.ts';

const START_MS = 1_700_000_000_000;
const HOUR_MS = 3_600_000;
const hostId = 'a';
const schema = schemaOf(['load1']);

class Bench {
  state: partition.PartitionState;
  nowMs = START_MS;

  constructor(private readonly subject = partition) {
    this.state = new subject.PartitionState({ newHostsPerHourMax: 9, newSchemasPerHostHourMax: 9 });
  }

  get isRetired(): boolean {
    return this.state.hosts.get(hostId)?.retirement !== undefined;
  }

  apply(entry: Buffer): void {
    this.state.apply(this.state.appliedIndex + 1, entry);
  }

  retire(stoppedMs?: number): void {
    this.apply(controlEntry('retire', { hostId, by: 'ops', stoppedMs }, this.nowMs));
  }

  report(datedMs = this.nowMs): void {
    const content = { intervalMs: 1_000, labels: {}, schema, values: packValues([1]), late: false };
    this.apply(reportsEntry(encodeBlock([{ hostId, timestamp: datedMs / 1_000, ...content }]), this.nowMs));
  }

  scrape(...rows: Parameters<HostSamples['add']>[]): void {
    const samples = new HostSamples(hostId);
    for (const row of rows) samples.add(...row);
    const writer = new SampleEntryWriter();
    const table = this.state.series.tableOf(this.state.hosts.get(hostId));
    writer.add({ samples, from: 0, to: rows.length, isDerived: false }, { table, admits: () => true });
    this.apply(writer.finish({ asOf: this.state.appliedIndex, timeMs: this.nowMs, metadata: [] }));
  }

  restart(snapshot = Buffer.concat([...this.subject.writeSnapshot(this.state)])): void {
    const reader = new this.subject.SnapshotReader();
    reader.push(snapshot);
    this.state = reader.end();
  }
}

/** The model: a host is retired from the request until data arrives that it measured afterwards. */
function checkModel(seed: number, subject = partition): void {
  const random = new SeededRandom(seed);
  const bench = new Bench(subject);
  const hasAgent = seed % 2 === 0;
  const aheadMs = hasAgent ? randomBelow(random, 2) * 200_000 : 0;
  const send = (measuredMs: number): void =>
    hasAgent ? bench.report(measuredMs + aheadMs) : bench.scrape(['node_load1', measuredMs, 1]);
  let retiredAtMs: number | undefined;
  const steps = [
    () => {
      send(bench.nowMs);
      retiredAtMs = undefined;
    },
    () => {
      bench.retire(hasAgent && randomBelow(random, 2) === 0 ? bench.nowMs + aheadMs : undefined);
      retiredAtMs ??= bench.nowMs;
    },
    () => send(retiredAtMs ?? bench.nowMs),
    () => retiredAtMs && send(START_MS - (1 + randomBelow(random, 99)) * HOUR_MS),
    () => bench.scrape(['up', bench.nowMs, 0]),
    () => bench.scrape(['probe_success', bench.nowMs, 0], ['node_load1', bench.nowMs, Number.NaN, true]),
    () => hasAgent && bench.scrape(['node_load1', bench.nowMs, 1]),
    () => bench.restart(),
  ];
  send(bench.nowMs);
  for (let step = 0; step < 150; step++) {
    bench.nowMs += 1 + randomBelow(random, 40_000);
    steps[randomBelow(random, steps.length)]?.();
    if (bench.isRetired === (retiredAtMs !== undefined)) continue;
    throw new Error(
      `${bench.isRetired ? 'a running host is retired' : 'a stopped host returned'} (seed ${seed})`,
    );
  }
}

test.each(seedList('RETIREMENT_SEEDS', { quick: 10, full: 500 }))(
  'retirement follows its model (seed %i)',
  (seed) => {
    expect(() => checkModel(seed)).not.toThrow();
  },
);

test.each([
  ['retirement.ts', 'datedMs > retirement.untilMs', 'seenMs > retirement.untilMs', 'a stopped host returned'],
  ['retirement.ts', 'Math.max(0, aheadMs)', '0', 'a stopped host returned'],
  ['retirement.ts', 'stale?.[i] !== 1', 'true', 'a stopped host returned'],
  ['retirement.ts', 'datedMs > -Infinity', 'false', 'a running host is retired'],
  ['snapshot.ts', 'saved.retirement', 'undefined', 'a stopped host returned'],
])('the model finds a bug in %s at %s', async (file, right, wrong, violation) => {
  const planted = await importWithBug<typeof partition>(
    new URL('.', import.meta.url),
    [file, right, wrong],
    'index.ts',
  );
  expect(() => {
    for (let seed = 1; seed <= 20; seed++) checkModel(seed, planted);
  }).toThrow(violation);
});

test('a host that returns with its clock an hour behind is active after a minute', () => {
  const bench = new Bench();
  bench.report();
  bench.retire();
  for (let second = 0; second <= 60; second += 10) {
    expect(bench.isRetired).toBe(true);
    bench.nowMs += 10_000;
    bench.report(bench.nowMs - HOUR_MS);
    bench.restart();
  }
  expect(bench.isRetired).toBe(false);
});

test("a retirement from the future ends with the first report after the leader's clock is corrected", () => {
  const bench = new Bench();
  bench.report();
  bench.nowMs += 9_000 * HOUR_MS;
  bench.retire();
  bench.nowMs = START_MS + HOUR_MS;
  bench.apply(controlEntry('clock', {}, bench.nowMs));
  expect(bench.isRetired).toBe(true);
  bench.report(bench.nowMs + 1);
  expect(bench.isRetired).toBe(false);
});

test('the delayed request of an agent does not retire its successor', () => {
  const bench = new Bench();
  bench.report();
  bench.retire(bench.nowMs - 1);
  expect(bench.isRetired).toBe(false);
});

test('a machine whose agent was removed returns through its node exporter after a day', () => {
  const bench = new Bench();
  bench.report();
  bench.retire();
  bench.nowMs += 24 * HOUR_MS;
  bench.scrape(['node_load1', bench.nowMs, 1]);
  expect(bench.isRetired).toBe(false);
});

test('a pod returns with a successful scrape, and not with an old one that precedes a failure', () => {
  const bench = new Bench();
  bench.scrape(['up', START_MS - 2, 1]);
  bench.retire();
  bench.scrape(['up', START_MS - 1, 1], ['up', START_MS + 1, 0]);
  expect(bench.isRetired).toBe(true);
  bench.scrape(['up', START_MS + 2, 1]);
  expect(bench.isRetired).toBe(false);
});

test('a stored entry and a stored snapshot retire the host', () => {
  const fixture = JSON.parse(readFileSync(new URL('testdata/retirement.json', import.meta.url), 'utf8'));
  const read = (name: string) => Buffer.from(fixture[name], 'base64');
  const expected = { by: 'ops', atMs: START_MS, untilMs: START_MS + 5 };
  const bench = new Bench();
  bench.report();
  bench.apply(read('entry'));
  expect(bench.state.hosts.get(hostId)?.retirement).toEqual(expected);
  bench.restart(read('snapshot'));
  const arrival = { seenMs: START_MS, datedMs: START_MS - 1_000 };
  expect(bench.state.hosts.get(hostId)?.retirement).toEqual({ ...expected, arrival });
});
