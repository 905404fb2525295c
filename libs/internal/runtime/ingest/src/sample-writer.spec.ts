import { HostScope } from '@ringwatch/access';
import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { SeriesBudget, type SampleOutcome, type SampleWrite } from '@ringwatch/replica';
import { hostOfSeries, SampleBatch, type SampleRequest } from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import { createIngest } from './create-ingest.ts';
import { MemoryIngest, SETTINGS } from './memory-ingest.suite.ts';
import { unrestrictedReporter, type Reporter } from './reporter-limits.ts';

type Sample = readonly [hostId: string, key: string, ageMs?: number];

const ANYONE = unrestrictedReporter('anyone');
const HOUR_MS = 3_600_000;

function requestOf(
  clock: FakeClock,
  samples: readonly Sample[],
  rest?: Partial<SampleRequest>,
): SampleRequest {
  const batch = new SampleBatch();
  for (const [hostId, key, ageMs = 0] of samples) batch.of(hostId).add(key, clock.nowMs() - ageMs, 1);
  return { batch, metadata: [], invalid: undefined, ...rest };
}

/** Two partitions: names that start with `a`, and all others. */
class Partitions {
  readonly clock = new FakeClock();
  readonly submitted: (SampleWrite & { readonly partition: number })[] = [];
  /** The second partition refuses each host with this fault. */
  refusal: Fault | undefined;
  failure: Fault | undefined;
  readonly #ingest;

  constructor(settings = SETTINGS) {
    const seriesBudget = new SeriesBudget({
      clock: new FakeClock(),
      budgetBytes: Infinity,
      replicas: () => [],
      peers: () => [],
    });
    const partitionOfBytes = (name: Buffer): number => Number(name[0] !== 0x61);
    const partitions = { count: 2, seriesBudget, partitionOfBytes, writes: this };
    const options = { partitions, settings, clock: this.clock, brokers: () => 1, onResult: () => undefined };
    this.#ingest = createIngest(options).ingest;
  }

  stateOf = (): undefined => undefined;
  appliedIndexOf = (): number => 0;
  submit = (): Promise<never> => Promise.reject(new Error('no reports here'));

  async submitSamples(partition: number, write: SampleWrite): Promise<SampleOutcome> {
    if (partition === 1 && this.failure !== undefined) throw this.failure;
    const fault = partition === 1 ? this.refusal : undefined;
    if (fault !== undefined) {
      const refusals = write.hosts.map(({ hostId, size }) => ({ hostId, count: size, fault }));
      return { index: 1, accepted: 0, refusals };
    }
    this.submitted.push({ ...write, partition });
    return { index: 1, accepted: write.hosts.reduce((sum, { size }) => sum + size, 0), refusals: [] };
  }

  get keys(): string[] {
    return this.submitted.flatMap(({ hosts }) => hosts.flatMap(({ keys }) => keys)).sort();
  }

  store(samples: readonly Sample[], reporter = ANYONE, rest?: Partial<SampleRequest>, isDerived = false) {
    return this.#ingest.storeSamples(requestOf(this.clock, samples, rest), reporter, { isDerived });
  }
}

test.each([
  [['b', 'x', 25 * HOUR_MS], 'timestamp_too_old', 'series "x": the timestamp'],
  [['brief', 'x', 2 * HOUR_MS], 'timestamp_too_old', 'retention of its host'],
  [['b', 'x', -HOUR_MS], 'timestamp_in_future', '300 s in the future'],
  [['b', 'x', 0.5], 'timestamp_invalid', 'whole number'],
  [['b', 'x', Number.NaN], 'timestamp_invalid', 'whole number'],
  [['b', 'é'.repeat(16_385)], 'series_key_too_long', '32768 bytes'],
  [['b'.repeat(2_000), 'x'], 'host_id_invalid', 'series "x": the host id is longer'],
  [['ringwatch-system/broker/a', 'x'], 'host_reserved', 'is reserved'],
] as const)('invalid sample %# is refused, and the others are stored', async (bad, reason, text) => {
  const keptMsOf = (hostId: string): number => (hostId === 'brief' ? HOUR_MS : Infinity);
  const partitions = new Partitions({ ...SETTINGS, keptMsMin: HOUR_MS, keptMsOf });
  const result = await partitions.store([['a', 'one'], ['b', 'two', 2 * HOUR_MS], bad, ['b', 'three']]);
  expect(result).toMatchObject({ written: 3, refused: 1, firstFault: { reason, retryable: false } });
  expect(result.firstFault?.detail).toContain(text);
  expect(partitions.keys).toEqual(['one', 'three', 'two']);
});

test.each<[string, string]>([
  ['a', 'k'.repeat(32_768)],
  ['h'.repeat(1_024), 'x'],
  [hostOfSeries(() => 'h'.repeat(2_000)), 'x'],
])('long series %# is accepted', async (hostId, key) => {
  const partitions = new Partitions();
  const samples: Sample[] = [
    [hostId, key],
    ['a', 'k'.repeat(32_769)],
  ];
  expect(await partitions.store(samples)).toMatchObject({ written: 1, refused: 1 });
});

test('the reported fault is that of the first offender in request order', async () => {
  const old = 25 * HOUR_MS;
  const samples = [
    ['a', 'ok'],
    ['b', 'ok'],
    ['b', 'first', old],
    ['a', 'second', old],
  ] as const;
  const first = new Fault('invalid_argument', 'malformed');
  const detailWith = async (arrival: number) =>
    (await new Partitions().store(samples, ANYONE, { invalid: { count: 1, first, arrival } })).firstFault
      ?.detail;
  expect(await detailWith(2)).toBe('malformed');
  expect(await detailWith(3)).toContain('series "first"');
});

test('a token stores samples only for its hosts, and only rules write to system hosts', async () => {
  const partitions = new Partitions();
  const scoped = { ...ANYONE, scope: new HostScope(['a*']) };
  const result = await partitions.store(
    [
      ['a', 'own'],
      ['b', 'foreign'],
    ],
    scoped,
  );
  expect(result).toMatchObject({ written: 1, refused: 1, firstFault: { reason: 'host_not_permitted' } });
  await partitions.store([['ringwatch-system/broker/a', 'ALERTS']], ANYONE, {}, true);
  expect(partitions.keys).toEqual(['ALERTS', 'own']);
  expect(partitions.submitted.map(({ isDerived }) => isDerived)).toEqual([false, true]);
});

test.each(['unavailable', 'deadline_exceeded', 'resource_exhausted', 'data_loss'] as const)(
  'a partition that fails with %s makes the request unavailable',
  async (code) => {
    const partitions = new Partitions();
    partitions.failure = new Fault(code, 'failed', { reason: 'stopped' });
    await expect(
      partitions.store([
        ['a', 'x'],
        ['b', 'y'],
      ]),
    ).rejects.toMatchObject({ code: 'unavailable' });
  },
);

test("a leader's quota is permanent, and its backpressure is temporary", async () => {
  const partitions = new Partitions();
  partitions.refusal = new Fault('resource_exhausted', 'full', { reason: 'quota', retryAfterMs: 1 });
  const firstFault = { reason: 'quota', retryable: false };
  expect(
    await partitions.store([
      ['a', 'x'],
      ['b', 'y'],
    ]),
  ).toMatchObject({ written: 1, refused: 1, firstFault });
  partitions.refusal = new Fault('unavailable', 'behind', { reason: 'log_full' });
  await expect(partitions.store([['b', 'y']])).rejects.toMatchObject({ reason: 'log_full' });
});

test('a client over its rate limit gets unavailable with a retry delay', async () => {
  const partitions = new Partitions();
  const limited = { ...ANYONE, limits: { samplesPerSecond: 8 } };
  const samples = Array.from({ length: 100 }, (_, i): Sample => ['a', `x${i}`]);
  await partitions.store(samples, limited);
  const second = partitions.store(samples, limited).catch((error: unknown) => error);
  await partitions.clock.advance(5_000);
  expect(await second).toMatchObject({ code: 'unavailable', retryAfterMs: 9_000 });
  expect(partitions.keys).toHaveLength(100);
});

test('metadata goes to the partition of its name, and again only after a change or 10 minutes', async () => {
  const partitions = new Partitions();
  const send = (help: string) => {
    const metadata = ['b_total', ''].map((name) => ({ name, type: 'counter', help, unit: '' }));
    return partitions.store([], ANYONE, { metadata });
  };
  partitions.failure = new Fault('unavailable', 'down', { reason: 'stopped' });
  await expect(send('one')).rejects.toThrow('down');
  partitions.failure = undefined;
  for (const help of ['one', 'one', 'two']) await send(help);
  await partitions.clock.advance(600_000);
  await send('two');
  expect(partitions.submitted).toMatchObject(
    ['one', 'two', 'two'].map((help) => ({ partition: 1, metadata: [{ help }] })),
  );
});

test("a client's quota of new hosts does not count the hosts that the leader knows", async () => {
  const { clock, partitions, replica } = new MemoryIngest();
  onTestFinished(async () => {
    await Promise.all([replica.stop(0), clock.advance(100)]);
  });
  const { ingest } = createIngest({
    partitions,
    settings: SETTINGS,
    clock,
    brokers: () => 1,
    onResult: () => undefined,
  });
  const store = async (reporter: Reporter, ...hostIds: string[]) => {
    const stored = ingest.storeSamples(
      requestOf(
        clock,
        hostIds.map((hostId) => [hostId, 'up']),
      ),
      reporter,
    );
    for (let round = 0; round < 3; round++) await clock.advance(400);
    return stored;
  };
  await store(ANYONE, 'known');
  // One broker allows 1.25 times the quota, rounded up.
  const result = await store({ ...ANYONE, limits: { newHostsPerHour: 1 } }, 'x', 'known', 'y', 'z');
  expect(result).toMatchObject({ written: 3, refused: 1, firstFault: { reason: 'new_hosts_quota' } });
  expect(['y', 'z'].map((hostId) => replica.state.hosts.get(hostId) !== undefined)).toEqual([true, false]);
});
