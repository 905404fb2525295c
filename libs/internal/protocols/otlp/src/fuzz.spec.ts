/** Seeded fuzzing of both decoders and the translation. A failure names its seed. */
import { Fault, randomBelow, type Random } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { canonicalSeriesKey, parseSeriesKey } from '@ringwatch/metrics';
import { hostOfSeries, type SampleRequest } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { decodeJson } from './decode-json.ts';
import { decodeProtobuf } from './decode-protobuf.ts';
import {
  isMessage,
  MESSAGES,
  type DataPoint,
  type ExportRequest,
  type MessageName,
  type Scalar,
} from './messages.ts';
import { linesOf, toJson, toProtobuf } from './requests.suite.ts';
import { translate } from './translate.ts';

const SEEDS = Array.from({ length: caseCount(600) }, (_, i) => i + 1);
const MUTATIONS_PER_SEED = 5;
const LABELS = ['le', 'quantile', 'job', 'instance', 'host.name', 'service.name', 'service.instance.id'];
const VALUES: Readonly<Record<Scalar, readonly unknown[]>> = {
  string: [
    ...LABELS,
    '',
    'a.b',
    'a_b',
    '9',
    'z:1',
    'By/s',
    '1',
    'x,le="',
    '\\\n',
    'é😀',
    '__name__',
    '__temporality__',
    'delta',
  ],
  bytes: ['', '/wA='],
  bool: [true, false],
  double: [0, 0.1, -3, 1e-9, 1e300, Infinity, -Infinity, Number.NaN],
  uint32: [0, 0, 1, 2 ** 32 - 2],
  sint32: [0, 0, 1, 3, 9, -1, -4, -5, 20, 2 ** 31 - 1, -(2 ** 31)],
  uint64: [0n, 0n, 1n, 3n, 300n, 2n ** 40n, 2n ** 60n, 2n ** 64n - 1n],
  temporality: [0, 1, 1, 2, 2, 2, 9],
  int64: [0n, -(2n ** 63n), 2n ** 63n - 1n],
  sfixed64: [7n, -(2n ** 63n)],
  fixed64: [0n, 3n, 1_700_000_000_000_000_000n, 2n ** 64n - 1n],
};
const PART = /^(?:sum|layout|zero:\d.*|(?:-[1-4]|[0-3])[np]-?\d{1,4})$/;
const JSON_VALUES = ['null', '{}', '[]', '[null]', '""', '"\\ud800"', '-1', '1e999', '0.5', 'true'];

function pick<T>(random: Random, values: readonly T[]): T {
  return values[randomBelow(random, values.length)] as T;
}

function generate(random: Random, type: MessageName = 'ExportRequest', depth = 1): ExportRequest {
  const fields = depth > 12 ? [] : Object.values(MESSAGES[type]);
  const alternatives = fields.filter(([, , rule]) => rule === 'oneof');
  // An exponential histogram has the most ways to be invalid, so it is chosen more often.
  alternatives.push(...alternatives.filter(([name]) => name === 'exponentialHistogram'));
  const chosen = alternatives.length > 0 ? pick(random, alternatives) : undefined;
  const message: Record<string, unknown> = {};
  for (const field of fields) {
    const [name, fieldType, rule] = field;
    if ((rule === 'oneof' && field !== chosen) || randomBelow(random, 10) === 0) continue;
    const value = (): unknown =>
      isMessage(fieldType) ? generate(random, fieldType, depth + 1) : pick(random, VALUES[fieldType]);
    message[name] = rule === 'repeated' ? Array.from({ length: 1 + randomBelow(random, 2) }, value) : value();
  }
  return type === 'ExponentialPoint' && randomBelow(random, 4) > 0 ? makePlausible(message) : message;
}

/** Most random exponential points would be refused for their count or their zero threshold. */
function makePlausible(point: DataPoint): object {
  const counts = [point.positive, point.negative].flatMap((side) => side?.bucketCounts ?? []);
  const count = counts.reduce((sum, one) => sum + one, 1n);
  return { ...point, count: BigInt.asUintN(64, count), zeroCount: 1n, zeroThreshold: 0.5 };
}

/** The seed selects whether zeros are added. */
function translateWith(seed: number, request: ExportRequest) {
  return translate(request, [], { needsZero: () => seed % 2 === 0 });
}

function mutateBytes(random: Random, bytes: Uint8Array): Uint8Array {
  const at = randomBelow(random, bytes.length + 1);
  const inserted = Array.from({ length: randomBelow(random, 3) }, () => randomBelow(random, 256));
  const resumeAt = pick(random, [at, at + inserted.length, at + inserted.length, bytes.length]);
  return Buffer.concat([bytes.subarray(0, at), Buffer.from(inserted), bytes.subarray(resumeAt)]);
}

/** Replaces one scalar or inserts one array element, so that the text stays valid JSON. */
function mutateValue(random: Random, json: Buffer): Buffer {
  const text = json.toString();
  const scalars = [...text.matchAll(/(?<=":)(?:"[^"\\]*"|[\w.+-]+)|(?<=":\[)/g)];
  if (scalars.length === 0) return json;
  const { 0: old, index } = pick(random, scalars);
  const value = pick(random, JSON_VALUES) + (old === '' ? ',' : '');
  return Buffer.from(text.slice(0, index) + value + text.slice(index + old.length));
}

/** Returns the keys that violate the contract of a `SampleRequest`. */
function violationsOf({ batch, histograms }: SampleRequest): string[] {
  return [...batch.hosts, ...(histograms?.batch.hosts ?? [])].flatMap(({ hostId, keys, timesMs }) =>
    keys.filter((key, i) => {
      const labels = new Map(parseSeriesKey(key).labels);
      const isOfHost = hostOfSeries((name) => labels.get(name)) === hostId;
      if (!PART.test(labels.get('~part') ?? 'sum')) return true;
      return canonicalSeriesKey(key) !== key || !isOfHost || !Number.isSafeInteger(timesMs[i]);
    }),
  );
}

test('both encodings of a random request give its samples, with canonical keys and the right hosts', () => {
  let samples = 0;
  let histograms = 0;
  for (const seed of SEEDS) {
    const request = generate(new SeededRandom(seed));
    const expected = translateWith(seed, request);
    histograms += expected.histograms?.count ?? 0;
    samples += expected.batch.size;
    expect(violationsOf(expected), `seed ${seed}`).toEqual([]);
    for (const decoded of [
      decodeJson(toJson(request)),
      decodeProtobuf(toProtobuf(request, seed % 2 === 0)),
    ]) {
      const actual = translateWith(seed, decoded);
      expect(linesOf(actual), `seed ${seed}`).toEqual(linesOf(expected));
      const opaque = { batch: 0, histograms: 0, onRefused: 0, countRefusedPoints: 0 };
      expect({ ...actual, ...opaque }, `seed ${seed}`).toEqual({ ...expected, ...opaque });
    }
  }
  expect(histograms).toBeGreaterThan(caseCount(50));
  expect(samples).toBeGreaterThan(caseCount(1_000));
});

test('a corrupt request gives valid samples or an invalid_argument fault', () => {
  const outcomes = { decoded: 0, refused: 0 };
  const attempt = (seed: number, decode: () => ExportRequest): void => {
    let request: SampleRequest;
    try {
      request = translateWith(seed, decode());
    } catch (error) {
      if (!(error instanceof Fault) || error.code !== 'invalid_argument')
        throw new Error(`seed ${seed}`, { cause: error });
      outcomes.refused++;
      return;
    }
    outcomes.decoded++;
    expect(violationsOf(request), `seed ${seed}`).toEqual([]);
  };
  for (const seed of SEEDS) {
    const random = new SeededRandom(seed);
    const request = generate(random);
    const [protobuf, json] = [toProtobuf(request), toJson(request)];
    for (let i = 0; i < MUTATIONS_PER_SEED; i++) {
      attempt(seed, () => decodeProtobuf(mutateBytes(random, protobuf)));
      attempt(seed, () => decodeJson(i % 3 === 0 ? mutateBytes(random, json) : mutateValue(random, json)));
    }
  }
  expect(Math.min(outcomes.decoded, outcomes.refused)).toBeGreaterThan(caseCount(1_000));
});
