import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import type { PartitionState } from '@ringwatch/partition';
import { expect, test } from 'vitest';
import { Ledger } from '../log/ledger.ts';
import type { WindowSummaryRequest } from '../ports.ts';
import { SummaryMaker } from './summary-maker.ts';
import type { HistoryTarget, SummaryStore } from '../target.ts';

const WINDOW = 600;
const HOUR = 3_600;
const DAY = 86_400;
const schema = schemaOf(['load1']);

function reportAt(timestamp: number): Report {
  const values = packValues([1]);
  return { hostId: 'a', timestamp, intervalMs: 1_000, labels: undefined, schema, values, late: false };
}

/** A partition with one host, whose log and target the test controls. */
class Scene {
  readonly clock = new FakeClock();
  /** An hour begins. */
  readonly start = Math.ceil(this.clock.nowMs() / 3_600_000) * 3_600;
  readonly there = new Set<number>();
  readonly made: WindowSummaryRequest[] = [];
  readonly hours: number[] = [];
  readonly ledger = new Ledger();
  readonly state = {
    appliedIndex: 0,
    forgotten: new Map<string, number>(),
    hosts: new Map([['a', { hostId: 'a', sinceIndex: 3 }]]) as unknown as PartitionState['hosts'],
  };
  /** Timestamps of the stored reports. */
  readonly stored: number[] = [];
  rangeReads = 0;
  retentionMs = 15 * DAY * 1_000;
  isFailing = false;
  readonly target = {
    id: 'redis/packed',
    retentionMs: () => this.retentionMs,
    range: async (_hostId: string, start: number, end: number) => {
      this.rangeReads++;
      const found = this.stored.filter((timestamp) => timestamp >= start && timestamp < end);
      return { reports: found.length === 0 ? [] : [reportAt(Math.min(...found))] };
    },
    summaries: {
      windowSeconds: WINDOW,
      missing: async (windows: readonly number[]) => windows.filter((window) => !this.there.has(window)),
      missingHours: async (hours: readonly number[]) => hours.filter((hour) => !this.hours.includes(hour)),
      makeHour: async ({ hour }: { hour: number }) => this.hours.push(hour) > 0,
      make: async (made: WindowSummaryRequest) => {
        if (this.isFailing) throw new Error('gone');
        this.made.push(made);
        this.there.add(made.window);
        return true;
      },
    } as unknown as SummaryStore,
  } as unknown as HistoryTarget;
  readonly maker = new SummaryMaker({
    clock: this.clock,
    logger: silentLogger,
    state: this.state,
    retained: { ledger: this.ledger },
    nowMs: () => this.clock.nowMs(),
  });

  constructor() {
    this.clock.jumpWall(this.start * 1_000 - this.clock.nowMs());
  }

  log(): void {
    this.state.appliedIndex++;
    this.ledger.append(this.state.appliedIndex, this.clock.nowMs(), 100);
  }

  /** @returns the starts of the windows that were summarised, relative to the scene's start. */
  async look(flushed = this.state.appliedIndex): Promise<number[]> {
    const before = this.made.length;
    await this.maker.look([{ target: this.target, flushed }]);
    const windows = this.made.slice(before).map(({ window }) => (window - this.start) / WINDOW);
    return windows.sort((a, b) => b - a);
  }
}

test('a window is summarised once it has ended and its entries are flushed', async () => {
  const scene = new Scene();
  scene.log();
  expect(await scene.look()).toEqual([]);
  await scene.clock.advance(WINDOW * 1_000);
  scene.log();
  expect(await scene.look(0)).toEqual([]);
  expect(await scene.look(1)).toEqual([0]);
  expect(await scene.look()).toEqual([]);
  const [made] = scene.made;
  expect(made).toMatchObject({ lifetimeMs: scene.retentionMs });
  expect(made?.hostIds()).toEqual(['a']);
});

test('a window is summarised again after new reports or a failure', async () => {
  const scene = new Scene();
  await scene.look();
  await scene.clock.advance(2 * WINDOW * 1_000);
  expect(await scene.look()).toEqual([1, 0]);
  scene.there.delete(scene.start);
  expect(await scene.look()).toEqual([]);
  scene.maker.written(scene.target, [reportAt(scene.start + 1), reportAt(scene.start + 3 * WINDOW)]);
  scene.isFailing = true;
  expect(await scene.look()).toEqual([]);
  scene.isFailing = false;
  expect(await scene.look()).toEqual([]);
  await scene.clock.advance(1_000);
  expect(await scene.look()).toEqual([0]);
});

test('windows are summarised again after the clock was a year ahead', async () => {
  const scene = new Scene();
  scene.clock.jumpWall(365 * DAY * 1_000);
  await scene.look();
  scene.clock.jumpWall(-365 * DAY * 1_000);
  await scene.look();
  await scene.clock.advance(WINDOW * 1_000);
  expect(await scene.look()).toEqual([0]);
});

test('a stop ends a running pass before its next hour', async () => {
  const scene = new Scene();
  await scene.look();
  await scene.clock.advance(3 * HOUR * 1_000);
  const summarised = scene.look();
  scene.maker.stop();
  expect(await summarised).toEqual([]);
});

test('an hour is rolled up after its windows, including empty ones', async () => {
  const scene = new Scene();
  await scene.look();
  await scene.clock.advance(5 * WINDOW * 1_000);
  await scene.look();
  expect(scene.hours).toEqual([]);
  await scene.clock.advance(WINDOW * 1_000);
  await scene.look();
  expect(scene.hours).toEqual([scene.start]);
  scene.maker.written(scene.target, [reportAt(scene.start - 3_600)]);
  expect(await scene.look()).toEqual([-1, -2, -3, -4, -5, -6]);
  expect(scene.hours).toEqual([scene.start, scene.start - 3_600]);
});

test('a restart summarises stored hours of any age, those that expire soon first', async () => {
  const scene = new Scene();
  const hours = [1, 2, 5 * 24, 14 * 24 + 12, 15 * 24].map((age) => scene.start - age * HOUR);
  scene.stored.push(...hours.map((hour) => hour + 1_799.5));
  await scene.look();
  expect(scene.hours).toEqual([0, 4, 3, 1, 2].map((i) => hours[i]));
  expect(scene.made).toHaveLength(6 * hours.length);
});

test('an empty history costs one read per host, and no summaries', async () => {
  const scene = new Scene();
  expect(await scene.look()).toEqual([]);
  expect(await scene.look()).toEqual([]);
  expect(scene.rangeReads).toBe(1);
});

test('the windows of a downtime get empty summaries', async () => {
  const scene = new Scene();
  scene.there.add(scene.start - 12 * WINDOW);
  expect(await scene.look()).toEqual([-1, -2, -3, -4, -5, -6, -7, -8, -9, -10, -11]);
});

test('the writes of another replica are found after a reset, or else within an hour', async () => {
  const scene = new Scene();
  await scene.look();
  scene.stored.push(scene.start - 3 * DAY);
  scene.maker.reset();
  await scene.look();
  expect(scene.hours).toEqual([scene.start - 3 * DAY]);
  scene.stored.push(scene.start - 9 * DAY);
  await scene.clock.advance(HOUR * 1_000);
  await scene.look();
  expect(scene.hours).toContain(scene.start - 9 * DAY);
});

test('a write during the scan is not missed', async () => {
  const scene = new Scene();
  const looked = scene.look();
  scene.maker.written(scene.target, [reportAt(scene.start - 2 * DAY)]);
  await looked;
  expect(scene.hours).toEqual([scene.start - 2 * DAY]);
});

test('the window summaries of an hour that is expiring live long enough for its rollup', async () => {
  const scene = new Scene();
  scene.retentionMs = DAY * 1_000 - 1_800_000;
  scene.stored.push(scene.start - DAY + 3_000);
  await scene.look();
  expect(scene.hours).toEqual([scene.start - DAY]);
  const expiries = scene.made.map(({ window, lifetimeMs }) => (window + WINDOW) * 1_000 + lifetimeMs);
  expect(Math.min(...expiries)).toBeGreaterThanOrEqual(scene.clock.nowMs() + 600_000);
});

test('a summary covers hosts created while it waited, up to the first unflushed deletion', async () => {
  const scene = new Scene();
  scene.log();
  scene.stored.push(scene.start - DAY);
  await scene.look();
  for (let i = 0; i < 5; i++) scene.log();
  scene.state.forgotten.set('flushed', 1);
  expect(scene.made[0]?.index).toBe(6);
  scene.state.forgotten.set('pending', 5);
  expect(scene.made[0]?.index).toBe(4);
});

test('a scan of short windows is bounded in the size and the number of its requests', async () => {
  const scene = new Scene();
  const asked: number[] = [];
  const { summaries } = scene.target as { summaries: { -readonly [Key in keyof SummaryStore]: unknown } };
  summaries.windowSeconds = 5;
  summaries.missing = async (windows: readonly number[]) => {
    asked.push(windows.length);
    return windows;
  };
  await scene.look();
  expect(Math.max(...asked)).toBe(720);
  expect(asked.length).toBeLessThanOrEqual(6);
});
