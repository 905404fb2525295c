/**
 * Viewers move between two gateways that lag behind one log by varying amounts. At every position, a viewer
 * must have each matching report up to it exactly once, except for announced omissions and deleted hosts.
 */
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { afterEach, expect, test, vi } from 'vitest';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { LiveChannel } from '../channel.ts';
import type { Position, ServerFrame, SubscribeFrame } from '../frame.ts';
import { CONFLATE_FROM_BYTES } from '../limits.ts';
import { SchemaBook } from '../schema-book.ts';
import { report, TestView, type TestViewer } from './gateway.suite.ts';
import { ReplayBuffer } from './replay-buffer.ts';
import { Replay } from './replay.ts';
import type { FeedEvent } from './report-feed.ts';

const PARTITIONS = [0, 1, 2];
const isWeb = (hostId: string): boolean => hostId.startsWith('web');

/** The true log. A report's timestamp is unique, and identifies it. */
class Log {
  readonly events: FeedEvent[][] = PARTITIONS.map(() => []);
  readonly reports = new Map<number, { host: string; partition: number; index: number }>();
  /** The highest timestamp at each host's last deletion. */
  readonly deletedUpTo = new Map<string, number>();
  readonly indexes = PARTITIONS.map(() => 0);

  append(below: (limit: number) => number): void {
    const partition = below(PARTITIONS.length);
    const index = (this.indexes[partition] = (this.indexes[partition] as number) + 1 + below(2));
    const events = this.events[partition] as FeedEvent[];
    const someHost = (): string => `${below(2) === 0 ? 'web' : 'db'}-${partition}-${below(12)}`;
    if (below(10) === 0) return void events.push({ kind: 'idle', reached: { partition, index } });
    if (below(15) === 0) {
      const host = someHost();
      this.deletedUpTo.set(host, this.reports.size);
      return void events.push({ kind: 'forgotten', partition, index, hostIds: [host] });
    }
    for (let parts = below(3); parts >= 0; parts--) {
      const host = someHost();
      const timestamp = this.reports.size + 1;
      this.reports.set(timestamp, { host, partition, index });
      const reports = [report(host, timestamp, `m${below(30)}`)];
      events.push({ kind: 'applied', partition, index, reports, ...(parts > 0 && { partial: true }) });
    }
  }
}

class Client {
  readonly #book = new SchemaBook();
  readonly #received = new Set<number>();
  readonly hosts = new Set<string>();
  position: Position | undefined;
  socket: { readonly view: TestView; readonly viewer: TestViewer } | undefined;
  #start: readonly number[] = [];
  #skipped = 0;

  constructor(
    readonly fields: Omit<SubscribeFrame, 'type' | 'id'>,
    readonly scoped: boolean,
    readonly slow: boolean,
    private readonly log: Log,
  ) {}

  wants(host: string): boolean {
    return isWeb(host) || (!this.scoped && this.fields.hosts === undefined);
  }

  /** Frames that were not read are lost with the connection. */
  connect(view: TestView): void {
    this.socket?.view.hub.leave(this.socket.viewer);
    const from = this.position === undefined ? { resumable: true as const } : { from: this.position };
    this.socket = { view, viewer: view.subscribe({ ...this.fields, ...from }) };
  }

  read(): void {
    for (const frame of this.socket?.viewer.frames.splice(0) ?? []) this.#handle(frame);
  }

  #handle(frame: ServerFrame): void {
    if (frame.type === 'reset') throw new Error(`needless reset: ${frame.reason}`);
    if (frame.type === 'resumed') this.#book.clear();
    if (frame.type !== 'snapshot' && frame.type !== 'update') return;
    if (frame.type === 'snapshot' && this.position !== undefined) throw new Error('unannounced snapshot');
    this.#book.learn(frame.schemas);
    for (const host of frame.forgotten ?? []) this.hosts.delete(host);
    for (const { host } of frame.hosts ?? []) this.hosts.add(host);
    for (const { host, timestamp } of frame.reports.map((wire) => this.#book.decode(wire))) {
      if (!this.wants(host) || !this.hosts.has(host)) throw new Error(`unexpected host ${host}`);
      if (this.#received.has(timestamp)) throw new Error(`duplicate of report ${timestamp}`);
      this.#received.add(timestamp);
    }
    if (frame.type === 'snapshot') this.#start = frame.position?.indexes ?? [];
    else this.#skipped += frame.skipped ?? 0;
    if (this.#skipped > 0 && !this.slow && !this.fields.everyMs) throw new Error('needless conflation');
    if (frame.position !== undefined) this.#reach(frame.position);
  }

  #reach(position: Position): void {
    this.position = position;
    let missing = 0;
    for (const [timestamp, { host, partition, index }] of this.log.reports) {
      if (index <= (this.#start[partition] as number) || index > (position.indexes[partition] as number))
        continue;
      if (!this.wants(host) || timestamp <= (this.log.deletedUpTo.get(host) ?? 0)) continue;
      if (!this.#received.has(timestamp)) missing++;
    }
    if (missing > this.#skipped) throw new Error(`${missing - this.#skipped} unannounced omissions`);
  }
}

async function openViews(clock: FakeClock): Promise<{ view: TestView; sent: number[] }[]> {
  const views = [new ReplayBuffer(clock), new ReplayBuffer(clock)].flatMap((replay) => [
    new TestView({ clock, replay }),
    new TestView({ clock, replay, inScope: isWeb }),
  ]);
  const empty = { logId: 'log', index: 0, reports: [], complete: true, httpAddress: undefined };
  const partitions = PARTITIONS.length;
  const resets = PARTITIONS.map((partition) => ({ kind: 'reset' as const, partition, partitions, ...empty }));
  for (const view of views) await view.push(...resets);
  return views.map((view) => ({ view, sent: PARTITIONS.map(() => 0) }));
}

async function simulate(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const below = (limit: number): number => Math.floor(random.next() * limit);
  const clock = new FakeClock();
  const log = new Log();
  const views = await openViews(clock);
  const clients = [{}, { hosts: { globs: ['web-*'] }, metrics: { globs: ['m*'] } }, { everyMs: 500 }].flatMap(
    (fields) => [0, 1, 2].map((kind) => new Client(fields, kind === 1, kind === 2, log)),
  );
  const deliver = async (count: () => number): Promise<void> => {
    for (const { view, sent } of views) {
      const events = log.events.flatMap((all, partition) => {
        const next = all.slice(sent[partition]).slice(0, count());
        sent[partition] = (sent[partition] as number) + next.length;
        return next;
      });
      await view.push(...events);
    }
  };
  for (let step = 0; step < 120; step++) {
    for (let entries = below(4); entries > 0; entries--) log.append(below);
    await deliver(() => (below(3) === 0 ? below(9) : 0));
    for (const client of clients) {
      if (client.socket === undefined || below(12) === 0)
        client.connect(views[2 * below(2) + Number(client.scoped)]?.view as TestView);
      if (client.slow && client.socket) client.socket.viewer.bufferedBytes = below(2) * CONFLATE_FROM_BYTES;
      if (below(2) === 0) client.read();
    }
    await clock.advance(below(120));
  }
  await deliver(() => Infinity);
  for (const { socket } of clients) if (socket) socket.viewer.bufferedBytes = 0;
  await clock.advance(7_000);
  const hosts = [...(views[0] as { view: TestView }).view.latest.values()].map(({ hostId }) => hostId);
  for (const client of clients) {
    client.read();
    expect(client.position?.indexes).toEqual(log.indexes);
    expect(client.hosts).toEqual(new Set(hosts.filter((host) => client.wants(host))));
  }
}

const SEEDS = Array.from({ length: caseCount(25) }, (_, i) => i + 1);
afterEach(() => void vi.restoreAllMocks());

test.each(SEEDS)('no report is duplicated or omitted without notice, seed %i', async (seed) => {
  await expect(simulate(seed)).resolves.toBeUndefined();
});

test.each<[string, () => unknown]>([
  ['a replay that ends early', () => vi.spyOn(Replay.prototype, 'isAt').mockReturnValue(true)],
  ['a buffer that claims later entries', () => vi.spyOn(ReplayBuffer.prototype, 'head').mockReturnValue(1e9)],
  [
    'a replay that drops reports',
    () => vi.spyOn(LiveChannel.prototype, 'project').mockReturnValue(undefined),
  ],
])('the model finds a planted bug: %s', { tags: ['full'] }, async (_title, plant) => {
  plant();
  const simulateAll = async (): Promise<void> => {
    for (const seed of SEEDS) await simulate(seed);
  };
  await expect(simulateAll()).rejects.toThrow(/omissions|duplicate|unexpected host|to deeply equal/);
});
