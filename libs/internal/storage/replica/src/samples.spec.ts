import { Fault, TokenBucket } from '@ringwatch/kernel';
import { readEntry } from '@ringwatch/partition';
import { HostSamples, type HostSeries } from '@ringwatch/samples';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { loadReport } from './fake.ts';
import { PartitionBench } from './fake-partition.ts';
import { FakeTarget } from './fake-target.ts';
import { EntryCache } from './log/entry-cache.ts';
import { ENTRY_SAMPLES, type SampleOutcome } from './log/sample-submissions.ts';
import type { Missing } from './read/missing.ts';
import type { SampleSelection } from './read/sample-reader.ts';
import type { ReplicaOptions } from './replica-options.ts';
import type { SampleStore } from './target.ts';

class SampleTarget extends FakeTarget {
  readonly flushed: HostSeries[] = [];

  override samples: SampleStore = {
    write: async (hosts) => {
      await this.identity();
      this.flushed.push(...hosts);
      return { written: 0, duplicates: 0, conflicts: 0, expired: 0 };
    },
    pages: async () => {
      await this.identity();
      return { pages: [], unreadable: [], nextStart: undefined };
    },
  };
}

let bench: PartitionBench;
let target: SampleTarget;

function open(options: Partial<ReplicaOptions> = {}): void {
  target = new SampleTarget();
  bench = new PartitionBench({ target, ...options });
}

afterEach(() => bench.close());

const keysOf = (count: number, name = 'm'): string[] =>
  Array.from({ length: count }, (_, i) => `${name}${i}`);

function samplesOf(hostId: string, keys: readonly string[]): HostSamples {
  const samples = new HostSamples(hostId);
  for (const key of keys) samples.add(key, bench.clock.nowMs(), 1);
  return samples;
}

async function submit(...hosts: HostSamples[]): Promise<SampleOutcome> {
  const submitted = bench.replica.writer.submitSamples({ hosts, metadata: [] });
  const [outcome] = await Promise.all([submitted, bench.clock.advance(600)]);
  return outcome;
}

async function scan(hostId: string, start: number): Promise<{ keys: string[]; gaps: Missing[] }> {
  const hosts = [bench.replica.state.hosts.get(hostId) ?? []].flat();
  const result = { keys: [] as string[], gaps: [] as Missing[] };
  for await (const part of bench.replica.reader.scanSamples({
    hosts,
    start,
    end: Infinity,
    pause: () => undefined,
  }))
    if (part.kind === 'end') result.gaps.push(...part.gaps);
    else result.keys.push(...part.series.map(({ key }) => key));
  return result;
}

/** Holds proposals back, in order, until the returned function is called. */
function holdProposals(): () => void {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  const propose = bench.log.propose.bind(bench.log);
  vi.spyOn(bench.log, 'propose').mockImplementation((data) => released.then(() => propose(data)));
  return release;
}

test('new series beyond a limit are refused, and the rest of the request is stored', async () => {
  open({ seriesLimits: () => ({ seriesPerHostMax: 3, seriesPerPartitionMax: 5 }) });
  await submit(samplesOf('a', keysOf(2)));
  const { accepted, refusals } = await submit(samplesOf('a', keysOf(5).reverse()), samplesOf('b', keysOf(3)));
  expect(accepted).toBe(5);
  expect(refusals.map(({ hostId, count, fault }) => [hostId, count, fault.message])).toEqual([
    ['a', 2, expect.stringMatching(/series m3 .* limit of 3 .*limits\.seriesPerHostMax/)],
    ['b', 1, expect.stringMatching(/series m2 .* limit of 5 .*limits\.seriesPerPartitionMax/)],
  ]);
});

test('series count against a limit from their proposal until the log is trimmed', async () => {
  open({ seriesLimits: () => ({ seriesPerHostMax: ENTRY_SAMPLES + 1, seriesPerPartitionMax: 1e6 }) });
  await bench.clock.advance(1);
  const release = holdProposals();
  const hosts = [samplesOf('a', keysOf(ENTRY_SAMPLES * 2))];
  const submitted = bench.replica.writer.submitSamples({ hosts, metadata: [] });
  await bench.clock.advance(1);
  release();
  expect(await submitted).toMatchObject({ accepted: ENTRY_SAMPLES + 1 });
  await bench.clock.advance(200_000);
  expect(await submit(samplesOf('a', keysOf(3, 'new')))).toMatchObject({ accepted: 3, refusals: [] });
});

test('a failed proposal leaves no series behind', async () => {
  open({ seriesLimits: () => ({ seriesPerHostMax: 2, seriesPerPartitionMax: 2 }) });
  await bench.clock.advance(1);
  bench.log.fault = new Fault('unavailable', 'no quorum');
  await expect(submit(samplesOf('a', keysOf(2, 'lost')))).rejects.toThrow('no quorum');
  bench.log.fault = undefined;
  expect(await submit(samplesOf('a', keysOf(2)))).toMatchObject({ accepted: 2 });
});

test('samples that a deletion of their host overtakes are logged again with their keys', async () => {
  open();
  await submit(samplesOf('a', ['old', 'kept']));
  const release = holdProposals();
  const deleted = bench.replica.writer.deleteHost('a');
  const submitted = bench.replica.writer.submitSamples({ hosts: [samplesOf('a', ['kept'])], metadata: [] });
  await bench.clock.advance(1);
  release();
  await deleted;
  expect(await submitted).toMatchObject({ accepted: 1 });
  expect((await scan('a', 0)).keys).toEqual(['kept']);
});

test('a write that exceeds the size limit of an entry is split', async () => {
  open();
  const propose = bench.log.propose.bind(bench.log);
  vi.spyOn(bench.log, 'propose').mockImplementation(async (data) => {
    if (data.length > 1_000) throw new Fault('invalid_argument', 'too large', { reason: 'entry_too_large' });
    return propose(data);
  });
  const outcome = await submit(samplesOf('a', keysOf(500)), samplesOf('b', keysOf(3)));
  expect(outcome).toMatchObject({ accepted: 503, refusals: [] });
  expect((await scan('a', 0)).keys).toEqual(keysOf(500));
});

test('a host without packed history is refused with the remedy', async () => {
  open({ target: new FakeTarget() });
  const { accepted, refusals } = await submit(samplesOf('a', keysOf(2)));
  expect(accepted).toBe(0);
  expect(refusals[0]?.fault.message).toMatch(/set the layout/);
});

test('unflushed samples cause backpressure, and are flushed when the store is back', async () => {
  open();
  bench.shareBytes = 10_000;
  target.isFailing = true;
  await bench.clock.advance(1_000);
  await submit(samplesOf('a', keysOf(1_000)));
  await expect(submit(samplesOf('a', keysOf(1)))).rejects.toMatchObject({ reason: 'log_full' });
  target.isFailing = false;
  await bench.clock.advance(10_000);
  expect(target.flushed.map(({ hostId, series }) => [hostId, series.length])).toEqual([['a', 1_000]]);
  expect(await submit(samplesOf('a', keysOf(1)))).toMatchObject({ accepted: 1 });
});

test('a scan reads only the entries of its host and range', async () => {
  open({ cache: new EntryCache(1) });
  await submit(samplesOf('a', ['early']));
  const start = bench.now;
  for (let i = 0; i < 5; i++) await submit(samplesOf('b', ['other']));
  const { index } = await submit(samplesOf('a', ['wanted']));
  await submit(samplesOf('b', ['other']));
  const read = vi.spyOn(bench.log, 'read');
  target.isFailing = true;
  expect(await scan('a', start)).toEqual({ keys: ['wanted'], gaps: [] });
  expect(read.mock.calls.map(([from]) => from)).toEqual([index]);
});

test('a replaced store gets the retained samples again, and trimmed ones are reported as a gap', async () => {
  open();
  await submit(samplesOf('a', ['trimmed']));
  await bench.clock.advance(200_000);
  await submit(samplesOf('a', ['retained']));
  target.flushed.length = 0;
  target.data = 'second';
  await bench.clock.advance(5_000);
  expect(target.flushed.flatMap(({ series }) => series.map(({ key }) => key))).toEqual(['retained']);
  expect((await scan('a', 0)).gaps).toMatchObject([{ what: 'history', why: expect.stringMatching(/lost/) }]);
});

test('samples invalidate cached results of their windows only', async () => {
  open();
  const samples = samplesOf('a', ['m']);
  for (const agoMs of [3_600_000, 7_200_000]) samples.add('m', bench.clock.nowMs() - agoMs, 1);
  await submit(samples);
  const { revisions } = bench.replica.reader;
  const changed = [3_600, 5_400].map((ago) => revisions.revisionOf(bench.now - ago - 1, bench.now - ago) > 0);
  expect(changed).toEqual([true, false]);
});

test('a host with only derived samples is not listed until it has other data', async () => {
  open();
  const hosts = ['a', 'b'].map((hostId) => samplesOf(hostId, ['rule']));
  await Promise.all([
    bench.replica.writer.submitSamples({ hosts, metadata: [], isDerived: true }),
    bench.clock.advance(2),
  ]);
  expect(bench.replica.reader.hostRetention.listedCount).toBe(0);
  await submit(samplesOf('a', ['m']));
  await bench.submit(loadReport('b', bench.now));
  expect(bench.replica.reader.hostRetention.listedCount).toBe(2);
});

test('a scan reads the stored history of a host that was restored from its oldest sample', async () => {
  open();
  const restored = samplesOf('a', ['up']);
  const nowMs = bench.clock.nowMs();
  restored.add('up', nowMs - 600_000, 1);
  await submit(restored);
  const pages = vi.spyOn(target.samples, 'pages');
  await scan('a', nowMs / 1_000 - 300);
  expect(pages).toHaveBeenCalledOnce();
});

describe('a feed of samples', () => {
  /** Follows the log from its start, and describes each event in one line. */
  function follow(filter: Partial<SampleSelection> = {}): string[] {
    const budget = new TokenBucket(250, bench.clock.monotonicMs());
    const selection = { matchesHost: () => true, matchesSeries: () => true, budget, ...filter };
    const events = bench.replica.reader.feed.read(
      { logId: 'memory', fromIndex: 1 },
      new AbortController().signal,
      selection,
    );
    const lines: string[] = [];
    void (async () => {
      for await (const event of events) {
        if (event.kind === 'samples')
          lines.push(event.series.map(({ hostId, key }) => `${hostId}:${key}`).join(' '));
        else if (event.kind === 'forgotten') lines.push(`deleted ${event.hostIds.join()}`);
        else if (event.kind !== 'idle') lines.push(event.kind);
      }
    })();
    return lines;
  }

  test('has only the selected series and deletions, and tests each series once', async () => {
    open();
    const matchesSeries = vi.fn((key: string) => key !== 'm1');
    const lines = follow({ matchesHost: (hostId) => hostId === 'a', matchesSeries });
    await bench.submit(loadReport('a', bench.now));
    for (const count of [2, 3]) await submit(samplesOf('a', keysOf(count)), samplesOf('b', keysOf(count)));
    for (const hostId of ['a', 'b']) await bench.replica.writer.deleteHost(hostId);
    await bench.clock.advance(100);
    expect(lines).toEqual(['a:m0', 'a:m0 a:m2', 'deleted a']);
    expect(matchesSeries).toHaveBeenCalledTimes(3);
  });

  test('does not replay the samples of a deleted host under the keys of its successor', async () => {
    open();
    await submit(samplesOf('a', ['old']));
    await submit(samplesOf('a', ['old']));
    await bench.replica.writer.deleteHost('a');
    await submit(samplesOf('a', ['new']));
    const lines = follow();
    await bench.clock.advance(100);
    expect(lines).toEqual(['deleted a', 'a:new']);
  });

  test('tests a series again when it reuses the number of a trimmed series', async () => {
    open();
    const lines = follow({ matchesSeries: (key) => key === 'new' });
    await submit(samplesOf('a', ['old']));
    await bench.clock.advance(300_000);
    expect(bench.replica.state.series.size).toBe(0);
    await submit(samplesOf('a', ['new']));
    expect(lines).toEqual(['a:new']);
  });

  test('pauses for its budget, and resets if a trim overtakes it', async () => {
    open();
    await submit(samplesOf('a', ['first']));
    await submit(samplesOf('a', ['second']));
    const budget = new TokenBucket(1, bench.clock.monotonicMs());
    budget.take(300, bench.clock.monotonicMs());
    const lines = follow({ budget });
    await bench.clock.advance(290_000);
    expect(lines).toEqual([]);
    await bench.clock.advance(20_000);
    expect(lines).toEqual(['a:first', 'reset']);
  });

  test('omits copied entries', async () => {
    open();
    const lines = follow();
    await submit(samplesOf('a', ['m']));
    const original = bench.log.entries.find(({ data }) => readEntry(data).kind === 'samples');
    const copy = Buffer.from(original?.data ?? []);
    const entry = readEntry(copy);
    // `asOf` and `copiedFrom` are the first two fields of the block.
    if (entry.kind === 'samples')
      for (const at of [0, 8]) entry.block.bytes.writeDoubleLE(original?.index ?? 0, at);
    await bench.log.propose(copy);
    await submit(samplesOf('a', ['later']));
    expect(lines).toEqual(['a:m', 'a:later']);
  });
});
