/** `LIVE_SEEDS` sets the number of seeds, and `LIVE_SEED` the first one. */
import { DatagramSender, jsonText, ReplayBuffer } from '@ringwatch/live';
import { afterEach, expect, test, vi } from 'vitest';
import { seedCount } from '../../../../tools/services/seeds.mjs';
import { DeliveredReports } from '../delivered-reports.ts';
import { DeliveredSamples } from '../delivered-samples.ts';
import { SampleLog } from './sample-log.suite.ts';
import { simulate, type Profile } from './simulate.suite.ts';

const SEEDS = seedCount('LIVE_SEEDS', { quick: 2, full: 30 });
const FIRST_SEED = Number(process.env['LIVE_SEED'] ?? 1);
const TIMEOUT_MS = 120_000 + 5_000 * SEEDS;
/** A planted bug must be found within this many seeds. */
const HUNT_SEEDS = 60;

afterEach(() => void vi.restoreAllMocks());

/** Returns the events that occurred in any run. */
async function runSeeds(profile: Profile, first: number, count: number): Promise<string[]> {
  const events = new Set<string>();
  for (let seed = first; seed < first + count; seed++)
    for (const event of Object.keys(await simulate(seed, profile))) events.add(event);
  return [...events];
}

test(
  'through network faults, every report and sample is delivered exactly once',
  async () => {
    const expected = ['websocket', 'webtransport', 'lost datagram', 'older report', 'resume', 'deleted'];
    expected.push('retried samples', 'samples: samples', 'samples: status');
    expect(await runSeeds('network', FIRST_SEED, SEEDS)).toEqual(expect.arrayContaining(expected));
  },
  TIMEOUT_MS,
);

test(
  'with restarts and slow readers too, there is no duplicate and no unannounced gap',
  async () => {
    const expected = ['restart', 'gap', 'reset', 'position_expired', 'source_reset', 'samples: reset'];
    expect(await runSeeds('all', FIRST_SEED, SEEDS)).toEqual(expect.arrayContaining(expected));
  },
  TIMEOUT_MS,
);

test('a seed replays the same run', { tags: ['full'] }, async () => {
  expect(await simulate(1, 'all')).toEqual(await simulate(1, 'all'));
});

/** Makes the datagram sender omit a field from every frame. */
function omitField(field: string): void {
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its receiver below.
  const { send } = DatagramSender.prototype;
  vi.spyOn(DatagramSender.prototype, 'send').mockImplementation(function (this: DatagramSender, data) {
    send.call(this, jsonText({ ...(JSON.parse(String(data)) as object), [field]: undefined }));
  });
}

/** Makes the gateway treat every part of an entry of samples as the last part. */
function ignorePartial(): void {
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its receiver below.
  const { subscribe } = SampleLog.prototype;
  vi.spyOn(SampleLog.prototype, 'subscribe').mockImplementation(async function* (this: SampleLog, ...args) {
    for await (const event of subscribe.apply(this, args))
      yield event.kind === 'applied' ? { ...event, partial: undefined } : event;
  });
}

test.each<[string, () => unknown, RegExp]>([
  [
    'the client does not remember delivered reports',
    () => vi.spyOn(DeliveredReports.prototype, 'add').mockReturnValue(true),
    /duplicate/,
  ],
  [
    'the gateway resumes from an evicted position',
    () => vi.spyOn(ReplayBuffer.prototype, 'covers').mockReturnValue(true),
    /unannounced gap|deleted reports/,
  ],
  [
    'a replay omits the reports of hosts that were not deleted',
    () => vi.spyOn(ReplayBuffer.prototype, 'isDeletedAfter').mockReturnValue(true),
    /unannounced gap/,
  ],
  ['skipped reports are not counted over QUIC', () => omitField('skipped'), /unannounced gap/],
  ['deletions are not sent over QUIC', () => omitField('forgotten'), /deleted reports/],
  [
    'the client does not remember delivered samples',
    () => vi.spyOn(DeliveredSamples.prototype, 'add').mockReturnValue(true),
    /arrived twice/,
  ],
  ['a gap in samples is not announced over QUIC', () => omitField('reset'), /lost without a reset/],
  ['the position passes an entry of samples with its first part', ignorePartial, /lost without a reset/],
])('the simulation finds a planted bug: %s', { tags: ['full'] }, async (_, plant, symptom) => {
  plant();
  await expect(runSeeds('all', 1, HUNT_SEEDS)).rejects.toThrow(symptom);
});
