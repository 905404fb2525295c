import {
  decodeRollupRecord,
  encodeRollupRecord,
  packValues,
  schemaOf,
  summaryOf,
  type Hours,
  type Summary,
} from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { loadReport } from '../fake.ts';
import { HostRollups } from './host-rollups.ts';
import type { FlushMark } from '../ports.ts';
import type { HistoryTarget } from '../target.ts';

const DAY = 86_400;
const TODAY = 20_000 * DAY;

type Days = Map<number, Hours | undefined>;

const summary = (reports: number): Summary =>
  summaryOf(Array.from({ length: reports }, (_, i) => loadReport('a', i))) as Summary;

/** The rollups of a host that has one target per element of `stores`; each has flushed up to index 5. */
function rollupsOver(stores: readonly Days[], deletedAt = 0): HostRollups {
  const histories = stores.map((days) => {
    const summaries = {
      readRollups: async (_: string, wanted: number[]) =>
        new Map([...days].filter(([day]) => wanted.includes(day))),
      mergeRollups: async (_: string, day: number, hours: Hours) => void days.set(day, hours),
    };
    return { target: { summaries } as unknown as HistoryTarget, mark: () => ({ flushed: 5 }) as FlushMark };
  });
  const forgotten = new Map([['a', deletedAt]]);
  return new HostRollups({ historiesOf: () => histories, forgotten, nowMs: () => TODAY * 1_000 + 1 });
}

test('an export has the fullest rollup of each hour over all targets, and names corrupt days', async () => {
  const oldest = TODAY - 400 * DAY;
  const previous: Days = new Map([[oldest, new Map([[3, summary(9)]])]]);
  const current: Days = new Map([[oldest, new Map([3, 4].map((hour) => [hour, summary(2)]))]]);
  const page = await rollupsOver([previous, current.set(TODAY, undefined)]).read('a', 0);
  expect(page).toMatchObject({ records: [{ day: oldest }], corruptDays: [TODAY], next: undefined });
  const hours = page.records.flatMap((record) => [...decodeRollupRecord(record)]);
  expect(hours.map(([hour, { reports }]) => `${hour}: ${reports}`)).toEqual(['3: 9', '4: 2']);
});

test('large days are split over bounded pages, with every hour once', async () => {
  const schema = schemaOf(Array.from({ length: 2_000 }, (_, i) => `metric_${i}`));
  const wide = (hour: number): Summary => {
    const rows = [1, 2, 3].map((row) => packValues(schema.keys.map((_, i) => Math.sin(i * row + hour))));
    return summaryOf(rows.map((values, i) => ({ ...loadReport('a', i), schema, values }))) as Summary;
  };
  const day: Hours = new Map(Array.from({ length: 24 }, (_, hour) => [hour, wide(hour)]));
  const rollups = rollupsOver([new Map([[TODAY - DAY, day]])]);
  const pages: number[][] = [];
  for (let start: number | undefined = 0; start !== undefined;) {
    const { records, next } = await rollups.read('a', start);
    pages.push(records.flatMap((record) => [...decodeRollupRecord(record).keys()]));
    start = next;
  }
  expect(pages.length).toBeGreaterThan(2);
  expect(pages.flat()).toEqual([...day.keys()]);
});

test('an import goes to the current target, skips expired days, and is checked first', async () => {
  const [previous, current]: [Days, Days] = [new Map(), new Map()];
  const recordAt = (day: number) => encodeRollupRecord(day, new Map([[0, summary(1)]]));
  const rollups = rollupsOver([previous, current]);
  await expect(rollups.merge('a', [recordAt(TODAY), recordAt(TODAY + 2 * DAY)])).rejects.toThrow('future');
  expect(current.size).toBe(0);
  await rollups.merge('a', [recordAt(TODAY - 401 * DAY), recordAt(TODAY - DAY)]);
  expect([previous.size, [...current.keys()]]).toEqual([0, [TODAY - DAY]]);
  await expect(rollupsOver([]).merge('a', [])).rejects.toMatchObject({ reason: 'no_packed_history' });
});

test('a host whose deletion is not flushed has no rollups and accepts none', async () => {
  const rollups = rollupsOver([new Map([[TODAY, new Map([[0, summary(1)]])]])], 6);
  expect((await rollups.read('a', 0)).records).toEqual([]);
  await expect(rollups.merge('a', [])).rejects.toMatchObject({ reason: 'deletion_pending' });
});

test.each([
  ['an export', (rollups: HostRollups) => rollups.read('a', 0)],
  ['an export of imported series', (rollups: HostRollups) => rollups.readImported('a', 0)],
  ['an import', (rollups: HostRollups) => rollups.merge('a', [])],
])('%s waits for the first connection before it uses a store', async (_, operation) => {
  const events: string[] = [];
  const summaries = { readRollups: async () => new Map(), mergeRollups: async () => undefined };
  const target = { summaries } as unknown as HistoryTarget;
  const rollups = new HostRollups({
    historiesOf: () => {
      events.push('used');
      return [{ target, mark: () => undefined }];
    },
    awaitStores: async () => {
      await Promise.resolve();
      events.push('connected');
    },
    forgotten: new Map(),
    nowMs: () => TODAY * 1_000,
  });
  await operation(rollups);
  expect(events.slice(0, 2)).toEqual(['connected', 'used']);
});
