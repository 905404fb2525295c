/** A subscription to simulated brokers with two partitions, each of which commits one entry per second. */
import { Readable } from 'node:stream';
import type { MonitorServiceClient, SubscribeEvent, SubscribeRequest } from '@ringwatch/contracts';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../tools/services/planted-bug.mjs';
import { subscribe } from './subscribe.ts';

const FAULT_SECOND = 5;
const LAST_SECOND = 60;
const ALL_INDEXES = Array.from({ length: LAST_SECOND }, (_, at) => at + 1);

interface Scenario {
  /** The partitions that each broker lacks from FAULT_SECOND on. */
  readonly faults: Readonly<Record<string, readonly number[] | 'silent'>>;
  readonly repairSecond?: number;
  readonly isIdle?: boolean;
  readonly lastBroker?: { address?: string };
}

interface Outcome {
  readonly indexes: number[][];
  /** The brokers that the subscription left, as `broker@second`. */
  readonly left: string[];
  connections: number;
}

function serve(
  broker: string,
  { cursors }: SubscribeRequest,
  scenario: Scenario,
  clock: FakeClock,
): Readable {
  const { faults, repairSecond = Infinity, isIdle = false } = scenario;
  const call = new Readable({ objectMode: true, read: () => undefined });
  const send = (event: SubscribeEvent['event']): boolean => call.push({ event });
  const positions = cursors.map((cursor) => ({ ...cursor }));
  const tick = (): void => {
    if (call.destroyed) return;
    clock.after(1_000 - (clock.monotonicMs() % 1_000), tick);
    const second = Math.floor(clock.monotonicMs() / 1_000);
    const fault = second >= FAULT_SECOND && second < repairSecond ? (faults[broker] ?? []) : [];
    if (fault === 'silent') return;
    for (const position of positions) {
      const { partition } = position;
      const isMissing = fault.includes(partition);
      const lastIndex = isIdle || isMissing ? 0 : second;
      for (; position.fromIndex <= lastIndex; position.fromIndex++)
        send({
          $case: 'applied',
          value: { partition, index: position.fromIndex, schemas: [], reports: [], complete: true },
        });
      send({ $case: 'idle', value: isMissing ? { unreachablePartition: partition } : {} });
    }
  };
  clock.after(10, tick);
  return Object.assign(call, { cancel: () => call.destroy() });
}

async function simulate(scenario: Scenario, library = { subscribe }): Promise<Outcome> {
  const clock = new FakeClock();
  const stop = new AbortController();
  const outcome: Outcome = { indexes: [[], []], left: [], connections: 0 };
  let closed = 0;
  const events = library.subscribe({
    brokers: ['a', 'b', 'c'],
    cursors: [0, 1].map((partition) => ({ partition, logId: 'log', fromIndex: 1 })),
    createClient: (broker) => {
      outcome.connections++;
      const open = (request: SubscribeRequest): Readable => serve(broker, request, scenario, clock);
      return { subscribe: open, close: () => closed++ } as unknown as MonitorServiceClient;
    },
    signal: stop.signal,
    lastBroker: scenario.lastBroker ?? {},
    random: new SeededRandom(1),
    clock,
  });
  const reading = (async () => {
    for await (const event of events) {
      if (event.kind === 'applied') outcome.indexes[event.partition]?.push(event.index);
      if (event.kind === 'disconnected')
        outcome.left.push(`${event.broker}@${Math.floor(clock.monotonicMs() / 1_000)}`);
    }
  })();
  await clock.advance(LAST_SECOND * 1_000 + 500);
  stop.abort();
  await Promise.all([reading, clock.advance(1_000)]);
  expect(closed).toBe(outcome.connections);
  expect(clock.pending).toBe(0);
  return outcome;
}

function plant(bug: PlantedBug): Promise<{ subscribe: typeof subscribe }> {
  return importWithBug(new URL('.', import.meta.url), bug, 'subscribe.ts');
}

const ISOLATED: Scenario = { faults: { a: [0, 1] } };
const VANISHED: Scenario = { faults: { a: 'silent' } };
const LOST_PARTITION: Scenario = { faults: { a: [0], b: [0], c: [0] } };

test.for<[string, Scenario, string[]]>([
  ['an isolated broker', ISOLATED, ['a@6']],
  ['a vanished broker', VANISHED, ['a@9']],
  ['a broken link between two brokers', { faults: { a: [0], b: [1] } }, ['a@6']],
  ['a lagging broker beside a vanished broker', { faults: { a: [0], b: 'silent' } }, ['a@6']],
  ['a long election', { ...LOST_PARTITION, repairSecond: 12 }, []],
])('every entry arrives once despite %s', async ([, scenario, expectedLeft]) => {
  const { indexes, left } = await simulate(scenario);
  expect(indexes).toEqual([ALL_INDEXES, ALL_INDEXES]);
  expect(left).toEqual(expectedLeft);
});

test('an isolated broker is left although no partition receives writes', async () => {
  expect((await simulate({ ...ISOLATED, isIdle: true })).left).toEqual(['a@13']);
});

test('a partition that all brokers lack causes few probes, and interrupts no other partition', async () => {
  const { indexes, left, connections } = await simulate(LOST_PARTITION);
  expect(left).toEqual([]);
  expect(indexes[1]).toEqual(ALL_INDEXES);
  expect(connections).toBeLessThan(25);
});

test('an isolated broker is left while another partition is lost', async () => {
  const { indexes, left } = await simulate({ faults: { ...LOST_PARTITION.faults, ...ISOLATED.faults } });
  expect(left).toEqual(['a@6']);
  expect(indexes[1]).toEqual(ALL_INDEXES);
});

test.for<[string, Scenario, PlantedBug]>([
  ['unreachable partitions', ISOLATED, ['subscribe.ts', 'search.record(event);', '']],
  ['silence', VANISHED, ['subscribe.ts', 'this.#withSilenceTimeout(messages.next())', 'messages.next()']],
])('a planted bug that ignores %s freezes the feed', async ([, scenario, bug]) => {
  const { indexes } = await simulate(scenario, await plant(bug));
  expect(indexes[0]).toHaveLength(FAULT_SECOND - 1);
});

test('a planted bug that accepts an equally affected broker causes reconnects', async () => {
  const planted = await plant(['broker-search.ts', 'unreachable.size >= this', 'unreachable.size > this']);
  expect((await simulate(LOST_PARTITION, planted)).left.length).toBeGreaterThan(3);
});

test('a successor starts at the broker that last responded', async () => {
  const scenario = { ...VANISHED, lastBroker: {} };
  expect((await simulate(scenario)).left).toEqual(['a@9']);
  expect((await simulate(scenario)).left).toEqual([]);
});
