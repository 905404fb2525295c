/**
 * Viewers move from a failed gateway to one that has rested, and must get every report once without a reset.
 */
import { sleep } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import type { Report } from '@ringwatch/metrics';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import type { ServerFrame } from '../frame.ts';
import { report, subscribeViewer } from './gateway.suite.ts';
import { LiveView, REST_AFTER_MS, type LiveViewOptions } from './live-view.ts';
import { ReplayBuffer, REPLAY_WINDOW_MS } from './replay-buffer.ts';
import { ReplayRewind, REWIND_MS_MAX } from './replay-rewind.ts';
import { ReportFeed, type FeedEvent, type SubscribeToReports } from './report-feed.ts';
import { Client, isWeb, Log, PARTITIONS } from './resume-model.suite.ts';

type Request = Parameters<SubscribeToReports>[0];
const SNAPSHOT_EVERY_MS = 30_000;

/** Serves the log to each subscription in pieces, and with delays. */
class Brokers {
  readonly clock = new FakeClock();
  readonly log = new Log();
  readonly requests: Request[] = [];
  /** The requests that get no events. */
  stalls = (_request: Request): boolean => false;
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  readonly below = (limit: number): number => Math.floor(this.#random.next() * limit);

  /** The open subscriptions that receive entries. */
  get streams(): number {
    return this.requests.filter(({ signal, onlySnapshots = false }) => !signal.aborted && !onlySnapshots)
      .length;
  }

  openView(replay = new ReplayBuffer(this.clock), scope?: LiveViewOptions['scope']): LiveView {
    const { clock } = this;
    const subscribe: SubscribeToReports = (request) => this.#serve(request);
    const view = new LiveView({ clock, replay, scope, subscribe, intervalMs: () => 1_000, backends: {} });
    void view.follow(new AbortController().signal);
    return view;
  }

  async *#serve(request: Request): AsyncGenerator<FeedEvent> {
    const { cursors = [], onlySnapshots = false, signal } = request;
    this.requests.push(request);
    // The number of events of each partition that the subscriber has.
    let sent: (number | undefined)[] = cursors.map(
      ({ partition, fromIndex }) => this.#events(partition).filter((one) => indexOf(one) < fromIndex).length,
    );
    let snapshotMs = this.clock.monotonicMs();
    while (!signal.aborted) {
      await sleep(this.clock, this.below(onlySnapshots ? 1_000 : 400), signal);
      if (this.stalls(request)) continue;
      yield { kind: 'idle' };
      if (onlySnapshots && this.clock.monotonicMs() - snapshotMs >= SNAPSHOT_EVERY_MS) {
        snapshotMs = this.clock.monotonicMs();
        sent = [];
      }
      for (const partition of PARTITIONS.filter(() => this.below(4) > 0)) {
        const from = sent[partition];
        if (from === undefined) {
          sent[partition] = this.#events(partition).length;
          yield this.#snapshot(partition);
        } else if (!onlySnapshots) {
          const events = this.#events(partition).slice(from, from + this.below(12));
          sent[partition] = from + events.length;
          yield* events;
        }
      }
    }
  }

  #events(partition: number): FeedEvent[] {
    return this.log.events[partition] as FeedEvent[];
  }

  #snapshot(partition: number): FeedEvent {
    const latest = new Map<string, Report>();
    for (const event of this.#events(partition)) {
      if (event.kind === 'forgotten') for (const hostId of event.hostIds) latest.delete(hostId);
      if (event.kind !== 'applied') continue;
      for (const one of event.reports)
        if (one.timestamp > (latest.get(one.hostId)?.timestamp ?? 0)) latest.set(one.hostId, one);
    }
    const index = this.log.indexes[partition] as number;
    const shared = { logId: 'log', partitions: PARTITIONS.length, complete: true, httpAddress: undefined };
    return { kind: 'reset', ...shared, partition, index, reports: [...latest.values()] };
  }
}

function indexOf(event: FeedEvent): number {
  if (event.kind === 'idle') return event.reached?.index ?? 0;
  return event.kind === 'disconnected' ? 0 : event.index;
}

async function simulate(seed: number): Promise<void> {
  const brokers = new Brokers(seed);
  const { clock, log, below } = brokers;
  const gateways = [new ReplayBuffer(clock), new ReplayBuffer(clock)].map((replay) => {
    const all = brokers.openView(replay);
    return { all, web: brokers.openView(replay, { has: isWeb, all }) };
  });
  const kinds = [[false], [true], [false, true, false]][below(3)] as boolean[];
  const clients = kinds.map((isScoped) => new Client({}, isScoped, false, log));
  const run = async (durationMs: number): Promise<void> => {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= 1_000) {
      for (let entries = below(3); entries > 0; entries--) log.append(below);
      await clock.advance(Math.min(leftMs, 1_000));
      for (const client of clients) client.read();
    }
  };
  await run(5_000);
  for (const round of [0, 1, 2]) {
    const { all, web } = gateways[round % 2] as (typeof gateways)[0];
    // The viewer that left last returns first, so later viewers need earlier entries.
    for (const client of clients) {
      client.disconnect();
      await run(below(12_000));
    }
    for (const client of clients.toReversed()) {
      client.connect(client.scoped ? web : all);
      await run(below(3_000));
    }
    await run(round < 2 ? REST_AFTER_MS + 20_000 + below(30_000) : 10_000);
    if (round < 2) expect(brokers.streams).toBe(kinds.includes(true) ? 2 : 1);
  }
  await clock.advance(10_000);
  const hosts = Array.from(gateways[0]?.all.latest.values() ?? [], ({ hostId }) => hostId);
  for (const client of clients) {
    client.read();
    expect(client.position?.indexes).toEqual(log.indexes);
    expect(client.hosts).toEqual(new Set(hosts.filter((host) => client.wants(host))));
  }
}

const SEEDS = Array.from({ length: caseCount(10) }, (_, i) => i + 1);
afterEach(() => void vi.restoreAllMocks());

test.each(SEEDS)(
  'a gateway that rested resumes viewers without a loss or a duplicate, seed %i',
  async (seed) => {
    await expect(simulate(seed)).resolves.toBeUndefined();
  },
);

function ignoreGaps(): void {
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its receiver below.
  const { append } = ReplayBuffer.prototype;
  vi.spyOn(ReplayBuffer.prototype, 'append').mockImplementation(function (this: ReplayBuffer, entry) {
    append.call(this, entry, 0);
  });
}

test.each<[string, () => unknown, RegExp]>([
  ['no rewind', () => vi.spyOn(ReplayRewind.prototype, 'start').mockReturnValue(false), /position_expired/],
  ['the feed appends before the rewind has reached it', ignoreGaps, /unannounced omissions/],
  [
    'viewers start before the reload',
    () => vi.spyOn(ReportFeed.prototype, 'isReloaded', 'get').mockReturnValue(true),
    /source_reset/,
  ],
])('the model finds a planted bug: %s', async (_title, plant, symptom) => {
  plant();
  const simulateAll = async (): Promise<void> => {
    for (const seed of SEEDS) await simulate(seed);
  };
  await expect(simulateAll()).rejects.toThrow(symptom);
});

describe('a gateway that has rested', () => {
  /** Logs one entry per report in partition 0: the first before the gateway starts, the others after. */
  async function rest(first: Report, ...later: Report[]): Promise<{ brokers: Brokers; view: LiveView }> {
    const brokers = new Brokers(1);
    const append = (one: Report): void => {
      const index = (brokers.log.indexes[0] as number) + 1;
      brokers.log.indexes[0] = index;
      brokers.log.events[0]?.push({ kind: 'applied', partition: 0, index, reports: [one] });
    };
    append(first);
    const view = brokers.openView();
    await brokers.clock.advance(25_000);
    for (const one of later) append(one);
    await brokers.clock.advance(15_000);
    return { brokers, view };
  }
  const from = { logId: 'log', indexes: [1, 0, 0] };
  const resetsIn = (frames: ServerFrame[]): string[] =>
    frames.flatMap((frame) => (frame.type === 'reset' ? frame.reason : []));

  test('replays reports with the labels and the order of their time', async () => {
    const [first, moved] = [report('a', 5), report('a', 7)];
    const later = [report('a', 4), report('a', 6), { ...moved, labels: { rack: 'new' } }];
    const { brokers, view } = await rest({ ...first, labels: { rack: 'old' } }, ...later);
    const { frames } = subscribeViewer(view, { from, hosts: { labels: { rack: 'old' } } });
    await brokers.clock.advance(5_000);
    const reports = frames.flatMap((frame) => (frame.type === 'update' ? frame.reports : []));
    expect(reports.map(({ timestamp, older }) => ({ timestamp, older }))).toEqual([
      { timestamp: 4, older: true },
      { timestamp: 6, older: undefined },
    ]);
    expect(brokers.streams).toBe(1);
  });

  test('resets a viewer whose position is older than its checkpoints', async () => {
    const { brokers, view } = await rest(report('a', 1), report('a', 2));
    await brokers.clock.advance(2 * REPLAY_WINDOW_MS);
    const { frames } = subscribeViewer(view, { from });
    await brokers.clock.advance(5_000);
    expect(resetsIn(frames)).toEqual(['position_expired']);
    expect(brokers.requests.filter(({ cursors }) => cursors !== undefined)).toEqual([]);
  });

  test('resets a viewer if the rewind stalls', async () => {
    const { brokers, view } = await rest(report('a', 1), report('a', 2));
    brokers.stalls = ({ cursors }) => cursors !== undefined;
    const { frames } = subscribeViewer(view, { from });
    await brokers.clock.advance(REWIND_MS_MAX + 5_000);
    expect(resetsIn(frames)).toEqual(['position_expired']);
    expect(brokers.streams).toBe(1);
  });

  test('serves its last snapshot while the brokers are silent, and lets a resume wait', async () => {
    const { brokers, view } = await rest(report('a', 1), report('a', 2));
    brokers.stalls = () => true;
    const fresh = subscribeViewer(view, { resumable: true });
    const resuming = subscribeViewer(view, { from });
    await brokers.clock.advance(5_000);
    expect(fresh.frames).toMatchObject([{}, { status: { state: 'stale' } }, { reports: [{ timestamp: 2 }] }]);
    brokers.stalls = () => false;
    await brokers.clock.advance(5_000);
    expect(resetsIn(resuming.frames)).toEqual([]);
    expect(resuming.frames.findLast(({ type }) => type === 'update')).toMatchObject({
      position: { indexes: [2, 0, 0] },
    });
  });
});
