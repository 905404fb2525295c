/** A model of the log, and a viewer that checks its frames against that log. */
import type { Position, ServerFrame, SubscribeFrame } from '../frame.ts';
import { SchemaBook } from '../schema-book.ts';
import { report, subscribeViewer, type TestViewer } from './gateway.suite.ts';
import type { LiveView } from './live-view.ts';
import type { FeedEvent } from './report-feed.ts';

export const PARTITIONS = [0, 1, 2];
export const isWeb = (hostId: string): boolean => hostId.startsWith('web');

/** The true log. A report's timestamp is unique, and identifies it. */
export class Log {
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

export class Client {
  readonly #book = new SchemaBook();
  readonly #received = new Set<number>();
  readonly hosts = new Set<string>();
  position: Position | undefined;
  socket: { readonly view: LiveView; readonly viewer: TestViewer } | undefined;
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
  connect(view: LiveView): void {
    this.disconnect();
    const from = this.position === undefined ? { resumable: true as const } : { from: this.position };
    this.socket = { view, viewer: subscribeViewer(view, { ...this.fields, ...from }) };
  }

  disconnect(): void {
    this.socket?.view.hub.leave(this.socket.viewer);
    this.socket = undefined;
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
