import { setImmediate as tick } from 'node:timers/promises';
import { HostScope } from '@ringwatch/access';
import type { Batch, BatchAck } from '@ringwatch/contracts';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { DEFAULT_LIMITS, encodeBlock, packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { expect, onTestFinished, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import { createIngest } from './create-ingest.ts';
import { MemoryIngest, SETTINGS } from './memory-ingest.suite.ts';
import type { IngestPartitions } from './ports.ts';
import { JOINED_REPORTS_MAX } from './report-joiner.ts';
import { unrestrictedReporter, type Reporter } from './reporter-limits.ts';
import { WriteMeter } from './write-meter.ts';

type Submit = IngestPartitions['writes']['submit'];

const LIBRARY = { createIngest, WriteMeter };
const SCHEMAS = [schemaOf(['load1']), schemaOf(['load1', 'mem']), schemaOf(['a', 'b', 'c'])];
const ANYONE = unrestrictedReporter('127.0.0.1');
const REPORTERS: readonly Reporter[] = [
  ANYONE,
  { id: 'web', name: 'web', scope: new HostScope(['web-*']), limits: {} },
  { id: 'few', name: 'few', scope: HostScope.ALL, limits: { newHostsPerHour: 2 } },
];

/** Hosts whose id begins with `db` are in partition 1. Both partitions share one replica. */
function open(intercept = (submit: Submit): Submit => submit, library = LIBRARY) {
  const settings = { ...SETTINGS, current: { limits: { ...DEFAULT_LIMITS, reportsPerRequestMax: 2 } } };
  const memory = new MemoryIngest(settings);
  onTestFinished(() => memory.stop());
  const { clock } = memory;
  const { writes } = memory.partitions;
  const submitted: number[] = [];
  const submit = intercept((partition, selection, checks) => {
    submitted.push(selection.records.length);
    return writes.submit(partition, selection, checks);
  });
  const partitionOfBytes = (hostId: Buffer): number => Number(hostId.toString().startsWith('db'));
  const partitions = { ...memory.partitions, count: 2, partitionOfBytes, writes: { ...writes, submit } };
  const meter = new library.WriteMeter(clock);
  const { ingest } = library.createIngest({
    clock,
    partitions,
    meter,
    settings,
    onResult: () => undefined,
    brokers: () => 1,
  });
  const report = (hostId: string, { ageSeconds = 0, value = 1, schema = SCHEMAS[0]! } = {}): Report => {
    const values = packValues(schema.keys.map(() => value));
    const timestamp = Math.floor(memory.now) - ageSeconds;
    return { hostId, timestamp, intervalMs: 1_000, labels: {}, schema, values, late: false };
  };
  const send = (hostId: string): Promise<BatchAck> => ingest.storeBatch(batchOf([report(hostId)]), ANYONE);
  return { memory, ingest, meter, submitted, report, send };
}

function batchOf(reports: readonly Report[], omitsKeys = false): Batch {
  return { sequence: 0, schemas: [], reports: [], block: encodeBlock(reports, () => omitsKeys) };
}

test('the reports of a tick are submitted together, up to the limit', async () => {
  const { memory, submitted, send } = open();
  const hostIds = ['db-1', 'db-2', ...Array.from({ length: JOINED_REPORTS_MAX + 5 }, (_, i) => `web-${i}`)];
  const acks = await memory.done(Promise.all(hostIds.map(send)));
  expect(acks.map(({ accepted }) => accepted)).toEqual(hostIds.map(() => 1));
  expect(submitted).toEqual([2, JOINED_REPORTS_MAX, 5]);
});

test('each joined report gets its own status', async () => {
  const { memory, ingest, report } = open();
  const reports = [report('web-1'), report('web-1'), report('web-1', { value: 2 })];
  const acks = await memory.done(
    Promise.all(reports.map((one) => ingest.storeBatch(batchOf([one]), ANYONE))),
  );
  expect(acks).toMatchObject([
    { accepted: 1, duplicates: 0, faults: [] },
    { accepted: 0, duplicates: 1, faults: [] },
    { accepted: 0, duplicates: 0, faults: [{ index: 0, reason: 'conflict' }] },
  ]);
});

test('a partition that does not respond delays no report of another', async () => {
  const { memory, send } = open(
    (submit) =>
      (at, ...rest) =>
        at === 1 ? new Promise(() => {}) : submit(at, ...rest),
  );
  void send('db-1');
  expect(await memory.done(send('web-1'))).toMatchObject({ accepted: 1, applied: [{ partition: 0 }] });
});

test('a report that fits no log entry fails alone', async () => {
  const tooLarge = new Fault('invalid_argument', 'too large', { reason: 'entry_too_large' });
  const { memory, send } = open((submit) => async (partition, selection, checks) => {
    if (selection.records.some((at) => selection.block.hostIdAt(at) === 'wide')) throw tooLarge;
    return submit(partition, selection, checks);
  });
  const acks = await memory.done(Promise.all(['web-1', 'wide', 'web-2'].map(send)));
  expect(acks.map(({ faults }) => faults[0]?.reason)).toEqual([undefined, 'entry_too_large', undefined]);
});

/** Sends random batches, together or in separate event-loop ticks, and returns what is observed. */
async function observe(seed: number, isTogether: boolean, library = LIBRARY) {
  const { memory, ingest, meter, report } = open(undefined, library);
  const random = new SeededRandom(seed);
  const below = (bound: number): number => randomBelow(random, bound);
  const randomReport = (): Report =>
    report(below(20) === 0 ? '' : `${below(2) === 0 ? 'web' : 'app'}-${below(6)}`, {
      ageSeconds: below(20) === 0 ? 1e8 : below(3),
      value: [1, 1, 1, 2, Infinity][below(5)],
      schema: SCHEMAS[below(4) % 3],
    });
  const requests = Array.from({ length: 40 }, () => {
    const batch = batchOf(Array.from({ length: below(8) === 0 ? 2 : 1 }, randomReport), below(4) === 0);
    const isMalformed = below(30) === 0;
    return {
      batch: isMalformed ? { ...batch, block: Buffer.alloc(20, 1) } : batch,
      reporter: REPORTERS[below(3)]!,
    };
  });
  const outcomes: Promise<string>[] = [];
  for (const { batch, reporter } of requests) {
    const describe = ({ accepted, duplicates, late, faults }: BatchAck): string =>
      JSON.stringify([accepted, duplicates, late, faults.map(({ index, reason }) => [index, reason])]);
    outcomes.push(ingest.storeBatch(batch, reporter).then(describe, ({ reason }: Fault) => reason));
    if (!isTogether) await tick();
  }
  await memory.clock.advance(100);
  const { senders, hosts } = meter.read();
  const loads = [
    ...senders.map(({ name, samplesPerSecond, requestsPerSecond }) => [
      name,
      samplesPerSecond,
      requestsPerSecond,
    ]),
    ...hosts.map(({ hostId, samplesPerSecond }) => [hostId, samplesPerSecond]),
  ];
  return { outcomes: await Promise.all(outcomes), loads: loads.map(String).toSorted() };
}

/** @returns the first seed and subject in which joined reports differ from separate ones. */
async function findDifference(library = LIBRARY): Promise<string | undefined> {
  for (let seed = 0; seed < 30; seed++) {
    const alone = await observe(seed, false);
    const together = await observe(seed, true, library);
    for (const subject of ['outcomes', 'loads'] as const)
      if (alone[subject].join() !== together[subject].join()) return `seed ${seed}: other ${subject}`;
  }
  return undefined;
}

test('a joined report has the outcome and the load that it would have alone', async () => {
  expect(await findDifference()).toBeUndefined();
});

test.each([
  [
    'the first policy covers all reports',
    'request-writer.ts',
    'policies.length === 1 ? 0 : position',
    '0',
    'outcomes',
  ],
  ['a larger batch overtakes', 'ingest.ts', 'this.#joiner.flush();', '', 'outcomes'],
  ['the limit of one request covers all', 'ingest.ts', '* policies.length', '', 'outcomes'],
  ['one sender is charged for all', 'write-meter.ts', 'add(senderAt(i),', 'add(senderAt(0),', 'loads'],
])('the comparison finds a planted bug: %s', async (_, file, from, to, subject) => {
  const planted = await importWithBug<typeof LIBRARY>(new URL('.', import.meta.url), [file, from, to]);
  expect(await findDifference(planted)).toContain(`other ${subject}`);
});
