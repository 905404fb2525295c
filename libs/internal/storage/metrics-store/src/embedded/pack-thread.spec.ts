import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { encodeJsonReport, packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { build } from 'rolldown';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { EmbeddedStore } from './embedded-store.ts';
import { MemoryStore } from '../memory-store.ts';
import type { MetricsStore } from '../metrics-store.ts';
import { PackThread } from './pack-thread.ts';
import { batchesOf, packReports, type Batch } from '../packed-reports.ts';

const NOW_MS = 1_800_000_000_000;
const LIFETIME_SECONDS = 3_600;
const OPTIONS = { retentionMs: LIFETIME_SECONDS * 1_000 };
const SCHEMAS = [1, 7, 400].map((keys) => schemaOf(Array.from({ length: keys }, (_, i) => `metric_${i}`)));
const programOf = (text: string): URL => new URL(`data:text/javascript,${text}`);

const folder = await mkdtemp(join(tmpdir(), 'ringwatch-pack-'));
const workerUrl = pathToFileURL(join(folder, 'worker.mjs'));

// Node cannot run the sources as they are.
beforeAll(async () => {
  await build({
    input: fileURLToPath(new URL('../pack-worker.ts', import.meta.url)),
    platform: 'node',
    resolve: { conditionNames: ['@ringwatch/source', 'node'] },
    output: { file: fileURLToPath(workerUrl) },
  });
});
afterAll(() => rm(folder, { recursive: true }));

/** Random reports of one window, some with equal timestamps. One host has more than fit in a job. */
function anyReports(random: SeededRandom): Report[] {
  const below = (end: number): number => Math.floor(random.next() * end);
  return Array.from({ length: 3_000 }, (_, i) => {
    const isLarge = i % 4 === 0;
    const schema = SCHEMAS[isLarge ? 2 : below(2)] as Report['schema'];
    return {
      hostId: `host-${isLarge ? 0 : below(100)}`,
      timestamp: NOW_MS / 1_000 - 1 - below(2_000) / 4,
      intervalMs: below(2) * 1_000,
      labels: below(3) === 0 ? { rack: `ü${below(2)}` } : undefined,
      schema,
      values: packValues(schema.keys.map(() => (below(20) === 0 ? Number.NaN : below(1_000) / 10))),
      late: below(10) === 0,
    };
  });
}

function threadOf(url: URL) {
  const clock = new FakeClock(NOW_MS);
  const thread = new PackThread({ workerUrl: url, clock, logger: silentLogger });
  onTestFinished(() => thread.end());
  const pack = (reports: readonly Report[]): Promise<readonly Batch[]> =>
    thread.pack({ reports, options: OPTIONS, outcomes: [] }, batchesOf(reports, 600));
  return { clock, thread, pack };
}

test('its chunks equal those of the event loop, also concurrently and with reused buffers', async () => {
  const { pack } = threadOf(workerUrl);
  const hexOf = (chunks: ReturnType<typeof packReports>) =>
    chunks.map(({ bytes, expirySeconds }) => [bytes.toString('hex'), expirySeconds]);
  const check = async (seed: number): Promise<void> => {
    const reports = anyReports(new SeededRandom(seed));
    const own = batchesOf(reports, 600).map(({ places }) =>
      packReports(
        places.map((place) => reports[place] as Report),
        LIFETIME_SECONDS,
      ),
    );
    const ahead = (await pack(reports)).map((batch) => [...(batch.ahead?.chunks ?? [])]);
    expect(ahead.map(hexOf), `seed ${seed}`).toEqual(own.map(hexOf));
  };
  await Promise.all([1, 2].map(check));
  await check(3);
});

test('the thread starts on a large write, exits when idle, and starts again', async () => {
  const { clock, thread, pack } = threadOf(workerUrl);
  const reports = anyReports(new SeededRandom(1));
  await pack(reports.slice(0, 100));
  expect(thread.isRunning).toBe(false);
  await pack(reports);
  expect(thread.isRunning).toBe(true);
  await clock.advance(30_000);
  expect(thread.isRunning).toBe(false);
  expect((await pack(reports)).every(({ ahead }) => ahead !== undefined)).toBe(true);
});

test('a hung thread is terminated despite new work, and the store packs instead', async () => {
  const { clock, pack } = threadOf(programOf('setInterval(() => {}, 1000)'));
  const reports = anyReports(new SeededRandom(1)).filter(({ hostId }) => hostId !== 'host-0');
  const packed = pack(reports);
  await clock.advance(20_000);
  const later = pack(reports);
  await clock.advance(10_000);
  for (const batches of [packed, later]) expect(await batches).toEqual(batchesOf(reports, 600));
});

async function storyOf(store: MetricsStore): Promise<readonly string[]> {
  const story: string[] = [];
  for (const seed of [1, 2, 1]) {
    const outcomes = await store.write(anyReports(new SeededRandom(seed)), OPTIONS);
    story.push(...outcomes.map((outcome) => (typeof outcome === 'string' ? outcome : 'conflict')));
  }
  for (let host = 0; host < 100; host++) {
    const { reports } = await store.range(`host-${host}`, 0, Infinity, Infinity);
    story.push(...reports.map((report) => encodeJsonReport(report).toString()));
  }
  return story;
}

let expectedStory: Promise<readonly string[]> | undefined;

test.each([
  { thread: 'works', url: workerUrl },
  { thread: 'throws', url: programOf('throw new Error("broken")') },
  { thread: 'cannot be made', url: new URL('https://example.org/worker.js') },
])(
  'a store whose thread $thread handles new reports, duplicates and conflicts like MemoryStore',
  async ({ url }) => {
    const clock = new FakeClock(NOW_MS);
    const store = await EmbeddedStore.open({
      folder: await mkdtemp(join(folder, 'store-')),
      clock,
      workerUrl: url,
    });
    onTestFinished(() => store.close());
    expectedStory ??= storyOf(new MemoryStore(new FakeClock(NOW_MS)));
    expect(await storyOf(store)).toEqual(await expectedStory);
  },
);
