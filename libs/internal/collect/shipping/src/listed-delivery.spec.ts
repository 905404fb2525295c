/** Sends churning series through the buffer and the sender to brokers that restart, fill up and are old. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fault, randomBelow, silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import {
  BatchDecoder,
  groupSamples,
  HostSamples,
  listKeys,
  listSamples,
  type KeyList,
} from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import * as shipping from './index.ts';

const keyOf = (series: number): string => `a{i="${series}",instance="web-${series % 2}:1"}`;

function createBroker(clock: FakeClock) {
  const broker = {
    isDown: false,
    decoder: new BatchDecoder({ clock, budgetBytes: Infinity }),
    stored: new Set<string>(),
    bytes: 0,
    async send(bytes: Buffer) {
      if (broker.isDown) throw new Fault('unavailable', 'cannot connect');
      broker.bytes += bytes.length;
      const request = broker.decoder.decode(bytes);
      for (const host of request?.batch.hosts ?? [])
        for (const line of linesOf(host)) broker.stored.add(line);
      const written = request?.batch.size ?? 0;
      return { written, refused: 0, firstFault: undefined, lacksKeyLists: !request };
    },
  };
  return broker;
}

function linesOf(host: HostSamples): string[] {
  return host.keys.map(
    (key, i) => `${key} ${host.timesMs[i]} ${host.isStaleAt(i) ? 'stale' : host.values[i]}`,
  );
}

function freshFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-listed-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Returns true if the broker has exactly the samples that were appended. */
async function deliversAll({ SampleBuffer, SampleShipper }: typeof shipping, seed: number): Promise<boolean> {
  const random = new SeededRandom(seed);
  const clock = new FakeClock();
  const broker = createBroker(clock);
  const options = { folder: freshFolder(), bytesMax: 1e6, ageMaxMs: 1e9, segmentBytes: 2_000, clock };
  const start = () => {
    const buffer = new SampleBuffer(options);
    return { buffer, shipper: new SampleShipper(buffer, broker, clock, silentLogger) };
  };
  let agent = start();
  const series = new Set(Array.from({ length: 200 }, (_, i) => i));
  const appended = new Set<string>();
  // A scraper keeps its list objects, by which the sender recognises the lists that it has sent.
  const lists = new Map<string, KeyList>();
  const intern = (list: KeyList): KeyList => {
    if (!lists.has(list.id)) lists.set(list.id, list);
    return lists.get(list.id)!;
  };
  for (let timeMs = 1; timeMs <= 40; timeMs++) {
    const samples = new HostSamples('');
    const event = randomBelow(random, 12);
    const churned = randomBelow(random, 300);
    const hasEnded = event === 0 && series.delete(churned);
    if (event === 0 && !hasEnded) series.add(churned);
    if (event === 1) broker.isDown = randomBelow(random, 3) === 0;
    if (event === 2) broker.decoder = new BatchDecoder({ clock, budgetBytes: 2 ** randomBelow(random, 24) });
    if (event === 3) {
      await agent.shipper.close();
      agent.buffer.close();
      agent = start();
    }
    for (const one of series) samples.add(keyOf(one), timeMs, randomBelow(random, 100));
    if (hasEnded) samples.add(keyOf(churned), timeMs, 0, true);
    for (const line of linesOf(samples)) appended.add(line);
    const groups = listSamples(samples).map((group) => ({ ...group, list: intern(group.list) }));
    agent.buffer.append({ groups, metadata: [] });
    agent.shipper.pump();
    await clock.advance(event === 4 ? 200_000 : 1_000);
  }
  broker.isDown = false;
  await clock.advance(60_000);
  await agent.shipper.close();
  agent.buffer.close();
  return broker.stored.size === appended.size && [...appended].every((line) => broker.stored.has(line));
}

async function findLoss(library: typeof shipping): Promise<number | undefined> {
  for (let seed = 1; seed <= caseCount(25); seed++) if (!(await deliversAll(library, seed))) return seed;
  return undefined;
}

test('every sample arrives under its key', async () => {
  expect(await findLoss(shipping)).toBeUndefined();
});

test.each([
  [
    'a missing list is taken for success',
    'listed-sender.ts',
    'first.lacksKeyLists === true ? await send(() => false) : first',
    '{ ...first, lacksKeyLists: false }',
  ],
  ['a segment omits its lists', 'buffer/sample-buffer.ts', '({ id }) => this.#lists.has(id)', '() => true'],
  ['a recovered list is forgotten', 'buffer/sample-buffer.ts', 'this.#lists.set(list.id, kept);', ''],
])('the model finds a planted bug: %s', { tags: ['full'] }, async (_, file, from, to) => {
  const planted = await importWithBug<typeof shipping>(new URL('.', import.meta.url), [file, from, to]);
  expect(await findLoss(planted)).toBeDefined();
});

test('a known series costs its value in a request, and a segment grows with its keys', async () => {
  const clock = new FakeClock();
  const broker = createBroker(clock);
  const folder = freshFolder();
  const buffer = new shipping.SampleBuffer({
    folder,
    bytesMax: 1e7,
    ageMaxMs: 1e9,
    segmentBytes: 100,
    clock,
  });
  const shipper = new shipping.SampleShipper(buffer, broker, clock, silentLogger);
  onTestFinished(() => shipper.close().then(() => buffer.close()));
  const spans = listKeys(Array.from({ length: 1_000 }, (_, i) => keyOf(i)));
  for (const timeMs of [1, 2, 3]) {
    broker.bytes = 0;
    buffer.append({ groups: groupSamples(spans, timeMs, new Float64Array(1_000)), metadata: [] });
    shipper.pump();
    await clock.advance(0);
  }
  expect(broker.stored.size).toBe(3_000);
  expect(broker.bytes).toBeLessThan(8_300);
  expect(readdirSync(folder)).toEqual(['000000000001.segment']);
});
