import { ChannelCredentials, Server, ServerCredentials } from '@grpc/grpc-js';
import {
  MonitorServiceService,
  PeerServiceService,
  type GetRollupsReply,
  type GetRollupsRequest,
  type GetMetricsReply,
  type GetMetricsRequest,
} from '@ringwatch/contracts';
import { FakeClock, MemoryLogger, settle } from '@ringwatch/kernel/fake';
import { packResponse, packValues, schemaOf, type Report } from '@ringwatch/metrics';
import type { PartitionReplica } from '@ringwatch/replica';
import { afterEach, expect, test } from 'vitest';
import { HistoryCopy } from './history-copy.ts';

const closers: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

const clock = new FakeClock();
/** Unix seconds. */
const LOST_UNTIL = clock.nowMs() / 1_000 - 10;
const KEPT = [LOST_UNTIL - 2, LOST_UNTIL - 1, LOST_UNTIL];
const DAY_SECONDS = 86_400;
const schema = schemaOf(['load1']);
const reportAt = (hostId: string, timestamp: number): Report => {
  return {
    hostId,
    timestamp,
    intervalMs: 0,
    labels: undefined,
    schema,
    values: packValues([1]),
    late: false,
  };
};

type Change = (reply: GetMetricsReply, calls: number) => GetMetricsReply;

/** Starts a broker that has reports at `timestamps` for each host, and returns one per page. */
async function brokerWith(
  timestamps: readonly number[],
  change: Change = (reply) => reply,
  rollupDays?: readonly number[],
): Promise<string> {
  const server = new Server();
  let calls = 0;
  const answer = ({ hostId, when }: GetMetricsRequest): GetMetricsReply => {
    const { start, end } = when?.$case === 'range' ? when.value : { start: 0, end: 0 };
    const [first, second] = timestamps.filter((timestamp) => timestamp >= start && timestamp < end);
    const reports = first === undefined ? [] : [reportAt(hostId, first)];
    return {
      ...(packResponse(reports) as Pick<GetMetricsReply, 'schemas' | 'chunks'>),
      reports: [],
      nextStart: second,
      completeness: { partial: false, missing: [], stalenessMs: 0 },
    };
  };
  server.addService(MonitorServiceService, {
    getMetrics: (
      { request }: { readonly request: GetMetricsRequest },
      reply: (error: null, value: GetMetricsReply) => void,
    ) => reply(null, change(answer(request), ++calls)),
  });
  if (rollupDays !== undefined)
    server.addService(PeerServiceService, {
      getRollups: (
        { request }: { readonly request: GetRollupsRequest },
        reply: (error: null, value: GetRollupsReply) => void,
      ) => {
        const [day = 0, next] = rollupDays.filter((one) => one >= request.start);
        reply(null, { records: [{ day, schemas: [], data: Buffer.of() }], corruptDays: [], next });
      },
    });
  const port = await new Promise<number>((resolve) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, bound) => resolve(bound));
  });
  closers.push(() => server.forceShutdown());
  return `127.0.0.1:${port}`;
}

const damaged = (reply: GetMetricsReply): GetMetricsReply => ({
  ...reply,
  chunks: reply.chunks.map((chunk) => chunk.subarray(1)),
});

const lacking =
  (what: string, from?: number): Change =>
  (reply) => ({
    ...reply,
    completeness: { partial: true, missing: [{ what, from, why: 'it is gone' }], stalenessMs: 0 },
  });

/**
 * Copies from `others` to a replica whose store has a gap for `hosts` up to {@link LOST_UNTIL}.
 * @returns the copied data, the remaining gap, and the duration in milliseconds.
 */
async function copyFrom(
  others: readonly string[] | (() => readonly string[]),
  { hosts = ['a'], bytesPerSecond = (): number => 0, forMsMax = Infinity } = {},
) {
  const given: number[] = [];
  const merged: string[] = [];
  const replica = {
    rollups: {
      merge: async (hostId: string, records: readonly { day: number }[]) => {
        merged.push(...records.map(({ day }) => `${hostId} ${day}`));
      },
    },
    lostUntil: LOST_UNTIL as number | undefined,
    state: { hosts: new Map(hosts.map((hostId) => [hostId, { hostId, sinceIndex: 1 }])) },
    retentionMsOf: () => 3 * DAY_SECONDS * 1_000,
    fill: async (_host: object, reports: readonly Report[]) => {
      given.push(...reports.map(({ timestamp }) => timestamp));
    },
    stillUntil: undefined as number | undefined,
    filled: async (_: number, stillUntil?: number) => {
      replica.lostUntil = undefined;
      replica.stillUntil = stillUntil;
    },
  };
  const parts = { state: replica.state, reader: replica, flush: replica, backfill: replica };
  const begunMs = clock.monotonicMs();
  const copy = new HistoryCopy({
    replicas: () => [[0, parts as unknown as PartitionReplica]],
    others: () => (typeof others === 'function' ? others() : others),
    credentials: ChannelCredentials.createInsecure(),
    bytesPerSecond,
    clock,
    logger: new MemoryLogger(),
  });
  copy.start();
  closers.push(() => copy.stop());
  while (replica.lostUntil !== undefined && clock.monotonicMs() - begunMs < forMsMax) {
    await settle();
    await clock.advance(100);
  }
  const { lostUntil, stillUntil } = replica;
  return { given, merged, forMs: clock.monotonicMs() - begunMs, lostUntil, stillUntil };
}

test('a gap is filled from the first broker that has no gap', async () => {
  const others = [await brokerWith(KEPT, lacking('history')), await brokerWith([...KEPT, LOST_UNTIL + 5])];
  expect((await copyFrom(others)).given).toEqual(KEPT);
});

test('if all brokers have gaps, each is copied once and the gap stays reported', async () => {
  const others = await Promise.all(KEPT.map((time) => brokerWith([time], lacking('history'))));
  const { given, lostUntil } = await copyFrom(others, { forMsMax: 30_000 });
  expect([given, lostUntil]).toEqual([KEPT, LOST_UNTIL]);
});

test('a range that one broker dropped is requested from the others', async () => {
  const times = [2, 1].map((days) => LOST_UNTIL - days * DAY_SECONDS - 60);
  const dropped = { what: 'dropped', to: LOST_UNTIL - DAY_SECONDS, why: 'the store was full' };
  const small = (): Promise<string> =>
    brokerWith([LOST_UNTIL], (reply) => ({
      ...reply,
      completeness: { partial: true, missing: [dropped], stalenessMs: 0 },
    }));
  const large = await brokerWith([...times, LOST_UNTIL]);
  const found = await copyFrom([await small(), large]);
  expect([new Set(found.given), found.lostUntil]).toEqual([new Set([...times, LOST_UNTIL]), undefined]);
  const none = await copyFrom([await small(), await small()]);
  expect(none).toMatchObject({ given: [LOST_UNTIL], stillUntil: dropped.to });
});

test('a range that one broker dropped stays pending while the others are unreachable', async () => {
  const dropped = { what: 'dropped', to: LOST_UNTIL - DAY_SECONDS, why: 'the store was full' };
  const completeness = { partial: true, missing: [dropped], stalenessMs: 0 };
  const small = await brokerWith([LOST_UNTIL], (reply) => ({ ...reply, completeness }));
  let looks = 0;
  const others = (): string[] => (looks++ === 0 ? [small, '127.0.0.1:1'] : []);
  expect((await copyFrom(others, { forMsMax: 20_000 })).lostUntil).toBe(LOST_UNTIL);
  expect(looks).toBeGreaterThan(1);
});

test('a broker whose store is temporarily unreadable is retried', async () => {
  const unread = lacking('history', 0);
  const broker = await brokerWith(KEPT, (reply, calls) => (calls < 4 ? unread(reply, calls) : reply));
  const { given, lostUntil } = await copyFrom([broker], { forMsMax: 60_000 });
  expect([given, lostUntil]).toEqual([KEPT, undefined]);
});

test('the newest day is copied first, for all hosts', async () => {
  const times = [LOST_UNTIL - 2 * DAY_SECONDS, LOST_UNTIL - DAY_SECONDS - 5, LOST_UNTIL];
  const { given } = await copyFrom([await brokerWith(times)], { hosts: ['a', 'b'] });
  expect(given).toEqual(times.toReversed().flatMap((time) => [time, time]));
});

test('a report that the source cannot read is not requested again', async () => {
  expect((await copyFrom([await brokerWith(KEPT, lacking('report'))])).given).toEqual(KEPT);
});

test('a corrupt page is not written, and completed hosts are not copied again', async () => {
  // The second page of the second host.
  const broker = await brokerWith(KEPT, (reply, calls) => (calls === 5 ? damaged(reply) : reply));
  const { given } = await copyFrom([broker], { hosts: ['a', 'b'] });
  expect(given).toEqual([...KEPT, KEPT[0], ...KEPT]);
});

test('the rate limit applies, and can be changed during a copy', async () => {
  const bytes = packResponse([reportAt('a', LOST_UNTIL)]).chunks[0]?.length as number;
  const slow = await copyFrom([await brokerWith(KEPT)], { bytesPerSecond: () => bytes });
  expect(slow.forMs).toBeGreaterThanOrEqual(3_000);
  const untilMs = clock.monotonicMs() + 2_000;
  const bytesPerSecond = (): number => (clock.monotonicMs() < untilMs ? bytes / 86_400 : 0);
  expect((await copyFrom([await brokerWith(KEPT)], { bytesPerSecond })).forMs).toBeLessThan(10_000);
});

test('the rollups of every host are copied before the store counts as complete', async () => {
  const other = await brokerWith(KEPT, undefined, [0, DAY_SECONDS]);
  const { merged, lostUntil } = await copyFrom([other], { hosts: ['a', 'b'] });
  expect([merged, lostUntil]).toEqual([['a 0', 'a 86400', 'b 0', 'b 86400'], undefined]);
});
