/**
 * The send state of one subscription of one viewer. Nothing is sent before {@link Delivery.begin}.
 *
 * 1. A delivery is *direct* while nothing is pending: the channel's shared frames are forwarded unchanged.
 *    Otherwise reports are *conflated* into `#pending`, which keeps the newest per host, and are sent in
 *    per-viewer frames as the socket drains. An out-of-order report never replaces a pending report.
 * 2. A snapshot is loaded into `#pending`, so a large snapshot is subject to the same backpressure.
 * 3. A report is never sent before its schema and host. `#known` holds the schemas that the viewer has. A
 *    viewer that lacks a schema of a shared frame (it joined later, or was slow when the schema was
 *    announced) receives its own frame.
 * 4. A deleted host is removed from `#pending` immediately. The deletion is sent before any later report of
 *    that host.
 * 5. A position is sent only in the frame that leaves nothing pending.
 * 6. With `everyMs`, every update is conflated, and the pending reports are released once per period.
 * 7. After a resume, `#pendingHosts` holds the metadata of all hosts, each until the host's next report.
 *
 * Memory is bounded by the channel's host count. Hot path: state is mutated in place.
 */
import type { ChannelSnapshot, ChannelUpdate, LiveChannel } from './channel.ts';
import {
  encodeFrame,
  type HostLimit,
  type Position,
  type WireHost,
  type WireReport,
  type WireSchema,
} from './frame.ts';
import { REPORTS_PER_FRAME_MAX, VALUES_PER_FRAME_MAX } from './limits.ts';

export class Delivery {
  readonly #known = new Set<number>();
  readonly #pending = new Map<string, WireReport>();
  readonly #pendingHosts = new Map<string, WireHost>();
  readonly #forgotten = new Set<string>();
  #limited: HostLimit | undefined;
  #stage: 'waiting' | 'first' | 'snapshot' | 'following' = 'waiting';
  #skipped = 0;
  /** The position that the viewer reaches when nothing is pending, until it is sent. */
  #position: Position | undefined;
  /** The monotonic time from which the next update may be sent (invariant 6). */
  #dueMs = -Infinity;

  /** @param id the subscription id that the viewer chose. */
  constructor(
    readonly id: string,
    readonly channel: LiveChannel,
    private readonly everyMs = 0,
  ) {}

  /** True if the viewer is up to date and can receive shared frames. */
  get direct(): boolean {
    return this.#stage === 'following' && this.everyMs === 0 && this.idle;
  }

  /** True if no frame is pending. */
  get idle(): boolean {
    if (this.#stage !== 'following') return this.#stage === 'waiting';
    return this.#drained && this.#position === undefined && this.#skipped === 0;
  }

  get #drained(): boolean {
    return this.#pending.size === 0 && this.#forgotten.size === 0;
  }

  /** Starts over with a snapshot. */
  begin({ hosts, reports, limited, position }: ChannelSnapshot): void {
    this.#known.clear();
    this.#pending.clear();
    this.#pendingHosts.clear();
    this.#forgotten.clear();
    this.#skipped = 0;
    this.#limited = limited;
    this.#position = position;
    this.#stage = 'first';
    this.#enqueue(hosts, reports);
  }

  /** Starts without a snapshot (invariant 7). */
  resume(hosts: readonly WireHost[], monotonicMs: number): void {
    this.#stage = 'following';
    this.#dueMs = monotonicMs + this.everyMs;
    this.#enqueue(hosts, []);
  }

  /** Replaces the metadata of invariant 7. */
  refreshHosts(hosts: readonly WireHost[]): void {
    this.#enqueue(hosts, []);
  }

  /**
   * For an up-to-date viewer, returns undefined if the shared frame of `update` can be forwarded. Otherwise
   * returns a per-viewer frame that includes the schemas and hosts that the viewer lacks.
   */
  follow(update: ChannelUpdate, serverTimeMs: number): string | undefined {
    for (const schema of update.schemas) this.#known.add(schema.id);
    const schemas = this.#unsentSchemas(update.uses);
    const unsentHosts = this.#unsentHosts(update);
    if (schemas.length === 0 && unsentHosts.length === 0) return undefined;
    const { forgotten, reports, position } = update;
    const hosts = [...unsentHosts, ...update.hosts];
    const all = [...update.schemas, ...schemas];
    const shared = { id: this.id, serverTimeMs, ...(forgotten.length > 0 && { forgotten }) };
    return encodeFrame({
      type: 'update',
      ...shared,
      schemas: all,
      hosts,
      reports,
      ...(position && { position }),
    });
  }

  /** Merges `update` into the pending reports, keeping the newest per host. */
  conflate(update: ChannelUpdate): void {
    if (this.#stage === 'waiting') return; // The snapshot will include this update.
    for (const host of update.forgotten) this.#deleteHost(host);
    const offered = this.#pending.size + update.reports.length;
    this.#enqueue(update.hosts, update.reports);
    // A snapshot promises only the latest reports, but a resumable viewer is told of every omission.
    if (this.#stage === 'following' || this.channel.lossless) this.#skipped += offered - this.#pending.size;
    this.#position = update.position ?? this.#position;
  }

  /** Returns the viewer's next frame, or undefined if nothing is pending. */
  next(serverTimeMs: number, monotonicMs = 0): string | undefined {
    if (this.idle || (this.#stage === 'following' && monotonicMs < this.#dueMs)) return undefined;
    const { forgotten, hosts, reports } = this.#dequeue();
    const position = this.#drained ? this.#position : undefined;
    if (this.#drained) {
      this.#position = undefined;
      if (this.everyMs > 0) this.#dueMs = monotonicMs + this.everyMs;
    }
    const schemas = this.#unsentSchemas(reports.map((report) => report.schema));
    const shared = {
      id: this.id,
      serverTimeMs,
      ...(forgotten.length > 0 && { forgotten }),
      schemas,
      hosts,
      reports,
      ...(position && { position }),
    };
    if (this.#stage === 'following') {
      const skipped = this.#skipped;
      this.#skipped = 0;
      return encodeFrame({ type: 'update', ...shared, ...(skipped > 0 && { skipped }) });
    }
    const first = this.#stage === 'first';
    const last = this.#drained;
    this.#stage = last ? 'following' : 'snapshot';
    const limited = last ? this.#limited : undefined;
    const complete = last && limited === undefined;
    return encodeFrame({ type: 'snapshot', ...shared, first, complete, ...(limited && { limited }) });
  }

  #enqueue(hosts: readonly WireHost[], reports: readonly WireReport[]): void {
    for (const host of hosts) this.#pendingHosts.set(host.host, host);
    for (const report of reports) {
      if (report.older === true && this.#pending.has(report.host)) continue;
      this.#pending.set(report.host, report);
    }
  }

  #deleteHost(hostId: string): void {
    this.#pending.delete(hostId);
    this.#pendingHosts.delete(hostId);
    // The first frame of a snapshot resets the viewer's state anyway.
    if (this.#stage !== 'first') this.#forgotten.add(hostId);
  }

  /** Dequeues one frame's worth of deletions and pending reports, with their host metadata. */
  #dequeue(): { forgotten: string[]; hosts: WireHost[]; reports: WireReport[] } {
    const hosts: WireHost[] = [];
    const reports: WireReport[] = [];
    const forgotten = [...this.#forgotten].slice(0, REPORTS_PER_FRAME_MAX);
    for (const hostId of forgotten) this.#forgotten.delete(hostId);
    if (this.#forgotten.size > 0) return { forgotten, hosts, reports }; // Send all deletions first.
    let values = 0;
    for (const [id, report] of this.#pending) {
      if (reports.length >= REPORTS_PER_FRAME_MAX || values >= VALUES_PER_FRAME_MAX) break;
      reports.push(report);
      values += report.values.length;
      this.#pending.delete(id);
      const host = this.#pendingHosts.get(id);
      if (host === undefined) continue;
      hosts.push(host);
      this.#pendingHosts.delete(id);
    }
    return { forgotten, hosts, reports };
  }

  /** Returns the metadata that the reports of `update` need and that a resumed viewer may lack. */
  #unsentHosts({ forgotten, hosts, reports }: ChannelUpdate): WireHost[] {
    if (this.#pendingHosts.size === 0) return [];
    for (const host of forgotten) this.#pendingHosts.delete(host);
    for (const { host } of hosts) this.#pendingHosts.delete(host);
    const unsent: WireHost[] = [];
    for (const { host } of reports) {
      const metadata = this.#pendingHosts.get(host);
      if (metadata === undefined) continue;
      unsent.push(metadata);
      this.#pendingHosts.delete(host);
    }
    return unsent;
  }

  /** Returns the schemas in `uses` that the viewer lacks, and marks them as sent. */
  #unsentSchemas(uses: Iterable<number>): WireSchema[] {
    const schemas: WireSchema[] = [];
    for (const id of uses) {
      if (this.#known.has(id)) continue;
      this.#known.add(id);
      schemas.push(this.channel.schema(id));
    }
    return schemas;
  }
}
