import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { encodeBlock, packValues, schemaOf, type Labels } from '@ringwatch/metrics';
import { describe, expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import { controlEntry, reportsEntry } from '../entry.ts';
import * as partition from '../index.ts';

const START_MS = 1_700_000_000_000;
const DAY_MS = 86_400_000;
const SETTINGS = { newHostsPerHourMax: 9, newSchemasPerHostHourMax: 9 };
const schema = schemaOf(['load1']);

/** One host, whose times are seconds after `START_MS`. */
class Bench {
  state: partition.PartitionState;
  now = 0;

  constructor(private readonly subject = partition) {
    this.state = new subject.PartitionState(SETTINGS);
  }

  get host(): partition.HostRecord {
    return this.state.hosts.get('a') as partition.HostRecord;
  }

  get runs(): number[][] {
    return this.host.past.times.runs.map((run) => [
      secondOf(run.firstMs),
      secondOf(run.lastMs),
      run.intervalMs,
    ]);
  }

  apply(entry: Buffer): void {
    this.state.apply(this.state.appliedIndex + 1, entry);
  }

  control<K extends Parameters<typeof controlEntry>[0]>(
    kind: K,
    body: Parameters<typeof controlEntry<K>>[1],
  ): void {
    this.apply(controlEntry(kind, body, msOf(this.now)));
  }

  report(second: number, intervalMs = 0, labels?: Labels): void {
    this.now = Math.max(this.now, second);
    const report = { hostId: 'a', timestamp: msOf(second) / 1_000, intervalMs, labels, schema, late: false };
    this.apply(reportsEntry(encodeBlock([{ ...report, values: packValues([1]) }]), msOf(this.now)));
  }

  every(from: number, until: number, seconds: number, intervalMs = 0): void {
    for (let second = from; second <= until; second += seconds) this.report(second, intervalMs);
  }

  restart(change = (bytes: Buffer): Buffer => bytes): void {
    const reader = new this.subject.SnapshotReader();
    reader.push(change(Buffer.concat([...this.subject.writeSnapshot(this.state)])));
    this.state = reader.end();
  }

  labelsAt(second: number): Labels | undefined {
    const { periods } = this.host.past.times;
    return (periods.findLast(({ fromMs }) => fromMs <= msOf(second)) ?? periods[0])?.labels;
  }
}

const msOf = (second: number): number => START_MS + second * 1_000;
const secondOf = (timeMs: number): number => (timeMs - START_MS) / 1_000;

/** Some stretches of reports arrive after later ones. @returns the first difference from the model. */
function findViolation(subject: typeof partition, seed: number): string | undefined {
  const random = new SeededRandom(seed);
  const below = (limit: number): number => randomBelow(random, limit);
  const bench = new Bench(subject);
  const sent: { second: number; env: string | undefined }[] = [];
  const delayed: typeof sent = [];
  const send = ({ second, env }: (typeof sent)[number]): void =>
    bench.report(second, 10_000, env === undefined ? undefined : { env });
  let second = 0;
  for (let stretch = 0; stretch < 30; stretch++) {
    const env = `e${below(3)}`;
    const isDelayed = below(3) === 0;
    second += [0, 0, 20, 21, 500][below(5)] as number;
    for (let i = below(6); i >= 0; i--) {
      // A sender repeats its labels after it has connected.
      const isFirst = sent.at(-1)?.second !== second || sent.findLast((one) => one.env)?.env !== env;
      second += 10;
      const report = { second, env: isFirst || seed % 2 === 0 ? env : undefined };
      sent.push(report);
      if (isDelayed) delayed.push(report);
      else send(report);
    }
    if (below(4) === 0) for (const report of delayed.splice(0)) send(report);
    if (below(4) === 0) bench.restart();
  }
  for (const report of delayed) send(report);
  const runs: number[][] = [];
  let env: string | undefined;
  for (const report of sent) {
    env = report.env ?? env;
    if (bench.labelsAt(report.second)?.['env'] !== env) return `labels at ${report.second}`;
    const last = runs.at(-1);
    if (last !== undefined && report.second - (last[1] as number) <= 30) last[1] = report.second;
    else runs.push([report.second, report.second, 10_000]);
  }
  if (JSON.stringify(bench.runs) !== JSON.stringify(runs)) return 'runs';
  const copy = new subject.HostPast();
  for (let i = 0; i < 2; i++) copy.merge(structuredClone(bench.host.past.times));
  return JSON.stringify(copy.times) === JSON.stringify(bench.host.past.times) ? undefined : 'merge';
}

test.each(seedList('PAST_SEEDS', { quick: 100, full: 5_000 }))(
  'late reports give the past of punctual ones (seed %i)',
  (seed) => {
    expect(findViolation(partition, seed)).toBeUndefined();
  },
);

test.each([
  ['past/report-runs.ts', 'timeMs > downMsOf(run)', 'timeMs >= downMsOf(run)', 'runs'],
  ['past/report-runs.ts', 'this.#absorbAfter(at);', '', 'runs'],
  ['past/label-periods.ts', 'Math.min(findNextMs(), period.untilMs)', 'period.untilMs', 'labels'],
  ['past/label-periods.ts', 'period.untilMs = Math.max(period.untilMs, timeMs);', '', 'labels'],
])('the model finds a planted bug in %s: %s', async (file, correct, wrong, symptom) => {
  const subject = await importWithBug<typeof partition>(new URL('..', import.meta.url), [
    file,
    correct,
    wrong,
  ]);
  expect(Array.from({ length: 40 }, (_, seed) => findViolation(subject, seed)).join()).toContain(symptom);
});

test('late labels last until the next report that has labels, also after a restart', () => {
  const bench = new Bench();
  const labels = new Map([
    [0, { env: 'a' }],
    [100, { env: 'a' }],
  ]);
  for (let second = 0; second <= 120; second += 10)
    if (second !== 30 && second !== 60) bench.report(second, 10_000, labels.get(second));
  bench.restart();
  bench.report(60, 10_000, { env: 'c' });
  bench.report(30, 10_000, { env: 'b' });
  const envs = [20, 30, 50, 60, 90, 100].map((second) => bench.labelsAt(second)?.['env']);
  expect(envs.join('')).toBe('abbcca');
});

describe('an interval that reports do not state', () => {
  test('is learned from a steady pace, and holds across an outage', () => {
    const bench = new Bench();
    bench.every(0, 100, 5);
    bench.every(160, 165, 5);
    expect(bench.runs).toEqual([
      [0, 100, 5_000],
      [160, 165, 5_000],
    ]);
    expect(partition.statusOf(bench.host, msOf(180))).toBe('offline');
  });

  test('follows a slower and a faster pace', () => {
    const bench = new Bench();
    bench.every(0, 100, 5);
    bench.every(3_700, 40_000, 3_600);
    expect(partition.intervalOf(bench.host)).toBe(3_600_000);
    bench.every(40_010, 40_100, 10);
    expect(bench.runs.map(([, , intervalMs]) => intervalMs)).toEqual([5_000, 3_600_000, 10_000]);
  });

  test('is not learned from irregular reports, or from a second sender beside an agent', () => {
    const bench = new Bench();
    for (const second of [0, 1, 30, 32, 100]) bench.report(second);
    expect(bench.host.past.times.runs).toMatchObject([{ source: 'assumed' }]);
    for (let second = 1_000; second < 1_600; second++) {
      bench.report(second, 1_000);
      if (second % 60 === 0) bench.report(second + 0.5, second % 120 === 0 ? 60_000 : 0);
    }
    expect(bench.runs.slice(1)).toEqual([[1_000, 1_599, 1_000]]);
  });
});

test('the limits drop the shortest silences and label periods', () => {
  const bench = new Bench();
  bench.report(0, 1_000, { n: 'first' });
  bench.report(100_000, 1_000, { n: 'long' });
  for (let i = 0; i < partition.RUNS_MAX + 10; i++) bench.report(200_000 + 5 * i, 1_000, { n: `${i % 2}` });
  const { runs, periods } = bench.host.past.times;
  expect([runs.length, periods.length]).toEqual([partition.RUNS_MAX, partition.LABEL_PERIODS_MAX.count]);
  expect(bench.runs.slice(0, 2).flat()).toEqual([0, 0, 1_000, 100_000, 100_000, 1_000]);
  expect(bench.labelsAt(150_000)).toEqual({ n: 'long' });
});

test('a retirement keeps its time after a return', () => {
  const bench = new Bench();
  bench.report(0, 1_000);
  bench.now = 50;
  bench.control('retire', { hostId: 'a', by: 'ops' });
  bench.report(900, 1_000);
  bench.restart();
  expect([bench.host.retirement, bench.host.past.times.endsMs]).toEqual([undefined, [msOf(50)]]);
});

test('a host is dormant from an import or an upgrade after a day of silence until it reports', () => {
  const imported = new Bench();
  imported.now = (2 * DAY_MS) / 1_000;
  imported.every(0, 50, 10, 10_000);
  const upgraded = new Bench();
  upgraded.report(0, 10_000);
  upgraded.now = imported.now;
  upgraded.report(-10, 10_000);
  expect(upgraded.host.past.isDormant).toBe(false);
  upgraded.control('settings', { ...SETTINGS, keepsPast: true });
  for (const bench of [imported, upgraded]) {
    bench.restart();
    expect(bench.host.past.isDormant).toBe(true);
    bench.report(bench.now, 10_000);
    expect(bench.host.past.isDormant).toBe(false);
  }
});

test('a snapshot without pasts gives a host that of its latest report only', () => {
  const bench = new Bench();
  bench.report(0, 1_000, { env: 'old' });
  bench.report(60, 1_000, { env: 'new' });
  bench.restart((bytes) => Buffer.from(bytes.toString('latin1').replace('"past"', '"none"'), 'latin1'));
  expect([bench.runs, bench.labelsAt(0), bench.host.past.stored]).toEqual([
    [[60, 60, 1_000]],
    { env: 'new' },
    'has',
  ]);
});

test('a late report within a run moves a change of labels, also after a trim', () => {
  const bench = new Bench();
  bench.report(0, 10_000, { env: 'old' });
  bench.report(20, 10_000, { env: 'new' });
  bench.control('trim', { before: bench.state.appliedIndex + 1 });
  bench.report(10, 10_000, { env: 'new' });
  expect(bench.labelsAt(9)).toEqual({ env: 'old' });
  expect(bench.labelsAt(10)).toEqual({ env: 'new' });
});
