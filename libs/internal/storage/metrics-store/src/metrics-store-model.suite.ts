/**
 * A model test. For any sequence of writes, late reports, duplicates, conflicts, deletions, clock jumps and
 * expiries, a store must return the same outcomes and reports as a plain map.
 */
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import type { MetricsStore, WriteOptions } from './index.ts';
import { sameReport, type Report } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import * as fc from 'fast-check';
import { expect } from 'vitest';

const HOSTS = ['a', 'b', 'c'];
const RETENTION_MS = 3_600_000;
const RUNS = caseCount(25);

interface Sent {
  readonly host: number;
  /** The age in seconds. Most reports are recent; one is past the retention under any clock. */
  readonly age: number;
  readonly value: number;
  readonly late: boolean;
}
type Step =
  | { readonly kind: 'write'; readonly sent: readonly Sent[]; readonly leapMs: number }
  | { readonly kind: 'forget'; readonly host: number }
  | { readonly kind: 'pass'; readonly minutes: number };

const host = fc.nat(HOSTS.length - 1);
const anySent: fc.Arbitrary<Sent> = fc.record({
  host,
  age: fc.constantFrom(0, 0.125, 1, 2, 300, 900, 3 * 3_600),
  value: fc.nat(1),
  late: fc.boolean(),
});
/** The writer's clock either matches the store's or differs by more than half a minute. */
const anyLeapMs = fc.oneof(
  fc.constant(0),
  fc.tuple(fc.constantFrom(-1, 1), fc.integer({ min: 31, max: 600 })).map(([sign, s]) => sign * s * 1_000),
);
const anyStep: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('write' as const),
      sent: fc.array(anySent, { minLength: 1, maxLength: 6 }),
      leapMs: anyLeapMs,
    }),
  },
  fc.record({ kind: fc.constant('forget' as const), host }),
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constant('pass' as const), minutes: fc.integer({ min: 1, max: 40 }) }),
  },
);

/** The time by which a store's reports expire. */
export interface StoreTime {
  nowMs(): number;
  /** Advances time, including the store's background work. */
  pass(ms: number): Promise<void>;
}
const REAL_TIME: StoreTime = { nowMs: () => Date.now(), pass: async () => undefined };

interface Kept {
  readonly report: Report;
  readonly expiresAtMs: number;
}

class Model {
  readonly #reports = new Map<string, Map<number, Kept>>();
  /** Timestamps of the oldest and of the newest report ever. */
  readonly #seen = new Map<string, readonly [first: number, last: number]>();

  constructor(private readonly time: StoreTime) {}

  write(report: Report, { nowMs = 0 }: WriteOptions): string {
    const { hostId, timestamp } = report;
    const leftMs = timestamp * 1_000 + RETENTION_MS - nowMs;
    if (leftMs <= 0) return 'expired';
    const reports = this.#reports.get(hostId) ?? new Map<number, Kept>();
    this.#reports.set(hostId, reports);
    const known = reports.get(timestamp);
    if (known !== undefined && known.expiresAtMs > this.time.nowMs())
      return sameReport(known.report, report) ? 'duplicate' : 'conflict';
    reports.set(timestamp, { report, expiresAtMs: this.time.nowMs() + leftMs });
    const [first, last] = this.#seen.get(hostId) ?? [timestamp, timestamp];
    this.#seen.set(hostId, [Math.min(first, timestamp), Math.max(last, timestamp)]);
    return 'written';
  }

  forget(hostId: string): void {
    this.#reports.delete(hostId);
    this.#seen.delete(hostId);
  }

  async compare(store: MetricsStore, hostId: string): Promise<void> {
    const living = [...(this.#reports.get(hostId)?.values() ?? [])].filter(
      ({ expiresAtMs }) => expiresAtMs > this.time.nowMs(),
    );
    const wanted = living.map(({ report }) => report).sort((a, b) => a.timestamp - b.timestamp);
    const { reports, unreadable } = await store.range(hostId, 0, Infinity, 100);
    expect([reports.map(({ timestamp }) => timestamp), unreadable]).toEqual([
      wanted.map(({ timestamp }) => timestamp),
      [],
    ]);
    for (const [i, report] of wanted.entries()) {
      expect(sameReport(reports[i] as Report, report)).toBe(true);
      expect((await store.point(hostId, report.timestamp))?.late).toBe(report.late);
    }
    const [first, last] = this.#seen.get(hostId) ?? [];
    const known = await store.host(hostId);
    expect([known?.firstSeen, known?.lastSeen, known?.latest.timestamp]).toEqual([first, last, last]);
  }
}

/** @param run a unique name for this run. */
export async function checkAgainstModel(
  store: MetricsStore,
  run: string,
  time: StoreTime = REAL_TIME,
): Promise<void> {
  let runs = 0;
  const alike = fc.property(fc.array(anyStep, { maxLength: 25 }), async (steps) => {
    const prefix = `${run}-${runs++}`;
    const startMs = time.nowMs();
    const model = new Model(time);
    for (const step of steps) {
      if (step.kind === 'pass') await time.pass(step.minutes * 60_000);
      if (step.kind === 'forget') {
        const hostId = `${prefix}-${HOSTS[step.host]}`;
        await store.forget([hostId]);
        model.forget(hostId);
      }
      if (step.kind !== 'write') continue;
      const nowMs = time === REAL_TIME ? startMs : time.nowMs();
      const reports = step.sent.map(({ host: n, age, value, late }) => {
        return { ...reportOf(`${prefix}-${HOSTS[n]}`, nowMs / 1_000 - age, { x: value }), late };
      });
      const options = { retentionMs: RETENTION_MS, nowMs: nowMs + step.leapMs };
      const expected = reports.map((report) => model.write(report, options));
      const told = await store.write(reports, options);
      expect(told.map((outcome) => (typeof outcome === 'string' ? outcome : 'conflict'))).toEqual(expected);
    }
    for (const name of HOSTS) await model.compare(store, `${prefix}-${name}`);
  });
  await fc.assert(alike, { numRuns: RUNS });
}
