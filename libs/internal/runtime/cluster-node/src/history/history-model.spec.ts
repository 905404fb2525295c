/** A seeded model test: a move under ingest, late reports, deletions and restarts, and then a drop. */
import { isDeepStrictEqual } from 'node:util';
import { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { toPlain, type Report } from '@ringwatch/metrics';
import { loadReport } from '@ringwatch/replica/fake';
import type { LocalMarks } from '@ringwatch/replica';
import { expect, test } from 'vitest';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import {
  DAY,
  HistoryBench,
  PARTITION,
  until,
  type BenchBroker,
  writeOptions,
} from './history-bench.suite.ts';

const HOSTS = ['a', 'b', 'c', 'é'];
const ROLLUP_DAY = DAY - 100 * 86_400;
const BUGS = {
  'the source may be behind': (bench: HistoryBench): void => {
    const { onRequest } = bench;
    bench.onRequest = (request, address) => onRequest({ ...request, flushedIndex: 0 }, address);
  },
  'rollups are not listed': (bench: HistoryBench): void => {
    bench.onPage = (page) => ({ ...page, pieces: page.pieces.filter(({ key }) => key?.isRollups !== true) });
  },
  'a listing ends after one page': (bench: HistoryBench): void => {
    bench.onPage = (page) => ({ ...page, next: undefined });
  },
  'pending deletions are ignored': (bench: HistoryBench): void => {
    for (const broker of bench.brokers.values()) broker.forgotten = new Map();
  },
};

/** The reports of a host that the log defines: the first write wins, and a deletion removes earlier ones. */
function expectedOf({ log }: HistoryBench, hostId: string): Report[] {
  const kept = new Map<number, Report>();
  for (const entry of log) {
    if ('deleted' in entry && entry.deleted === hostId) kept.clear();
    for (const report of 'reports' in entry ? entry.reports : [])
      if (report.hostId === hostId && !kept.has(report.timestamp)) kept.set(report.timestamp, report);
  }
  return [...kept.values()].sort((a, b) => a.timestamp - b.timestamp);
}

async function move(bench: HistoryBench, seed: number, plant?: (bench: HistoryBench) => void) {
  const random = new SeededRandom(seed);
  const below = (limit: number): number => Math.floor(random.next() * limit);
  const report = (hostId: string): Report => loadReport(hostId, DAY + below(40) * 100, below(1_000));
  const append = (deletions: number): void => {
    const hostId = HOSTS[below(HOSTS.length)] as string;
    if (hostId !== 'a' && random.next() < deletions) bench.log.push({ deleted: hostId });
    bench.log.push({ reports: Array.from({ length: 1 + below(6) }, () => report(hostId)) });
  };
  const source = await bench.add('source');
  const target = await bench.add('target', { windowSeconds: seed % 3 === 0 ? 300 : 600 });
  bench.log.push({ reports: HOSTS.map(report) });
  for (let i = 0; i < 16; i++) append(0.1);
  await source.flush(bench.log.length - below(8));
  await source.addRollup(report('a'), ROLLUP_DAY);
  await target.targetOf(0).write([report('other')], writeOptions());
  target.restoreSnapshot();
  bench.copies.set('target', 'copying');
  let [events, restarts, needsRestart] = [24, 2, false];
  bench.onRequest = async (request) => {
    if (events-- <= 0) {
      if (source.flusher.flushed < request.flushedIndex) await source.flush(1);
      return request;
    }
    if (below(2) === 0) append(0.4);
    // A source that is behind the snapshot flushes only while the target waits for it.
    if (source.flusher.flushed < request.flushedIndex) await source.flush(2);
    else if (source.flusher.flushed >= target.firstIndex - 1) await source.flush(below(2));
    await target.flush(below(4));
    if (below(6) === 0) await source.store.merge();
    if (below(8) === 0) await source.restart().then(() => source.start());
    needsRestart ||= below(8) === 0 && restarts-- > 0;
    if (needsRestart || below(10) === 0) throw new Fault('unavailable', 'connection reset');
    return request;
  };
  plant?.(bench);
  source.start();
  for (target.start(); !target.isComplete;) {
    await until(() => target.isComplete || needsRestart);
    if (!needsRestart) break;
    await target.restart();
    needsRestart = false;
    target.start();
  }
  return target;
}

async function violationsAfterMove(bench: HistoryBench, target: BenchBroker): Promise<string[]> {
  const violations = target.lostUntil === undefined ? [] : ['a gap remains'];
  await target.flush();
  for (const hostId of HOSTS) {
    const [stored, expected] = [await target.reportsOf(hostId), expectedOf(bench, hostId)];
    if (!isDeepStrictEqual(stored.map(toPlain), expected.map(toPlain)))
      violations.push(`reports of ${hostId}`);
  }
  const rollups = await target.target.summaries?.readRollups('a', [ROLLUP_DAY]);
  return rollups?.get(ROLLUP_DAY)?.size === 1 ? violations : [...violations, 'rollups'];
}

async function violationsOf(seed: number, plant?: (bench: HistoryBench) => void): Promise<string[]> {
  const bench = new HistoryBench();
  try {
    const target = await move(bench, seed, plant);
    const violations = await violationsAfterMove(bench, target);
    if (plant !== undefined) return violations;
    const marks = () => target.target as LocalMarks;
    marks().remember('c', { identity: await target.store.identity(), flushed: 9, believed: 9 });
    const dropping = target.mover.drop(PARTITION).catch(() => undefined);
    // A restart interrupts the drop after it has begun; the next replica then waits for its end.
    await (seed % 2 === 0 ? dropping : until(() => target.store.recall('flushed/c/1') === ''));
    await target.restart();
    if ((await marks().recall('c')) !== undefined) violations.push('a mark survived the drop');
    for (const hostId of HOSTS)
      if ((await target.reportsOf(hostId)).length > 0) violations.push('not dropped');
    if (!isDeepStrictEqual(await target.store.hostIds(0, 9), ['other']))
      violations.push('hosts after the drop');
    if ((await target.reportsOf('other')).length !== 1) violations.push('another partition was dropped');
    return violations;
  } finally {
    await bench.close();
  }
}

test.each(seedList('HISTORY_SEEDS', { quick: 3, full: 16 }))(
  'seed %i: a complete copy equals the log, and a drop removes only its partition',
  async (seed) => expect(await violationsOf(seed)).toEqual([]),
  120_000,
);

test.each(Object.entries(BUGS))(
  'the model finds the planted bug: %s',
  { tags: ['full'], timeout: 240_000 },
  async (_, plant) => {
    let violations: readonly string[] = [];
    for (let seed = 1; seed <= 60 && violations.length === 0; seed++)
      violations = await violationsOf(seed, plant);
    expect(violations).not.toEqual([]);
  },
);
