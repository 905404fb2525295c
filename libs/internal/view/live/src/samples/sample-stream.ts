/**
 * Forwards the events of one stream from the brokers to one viewer, as `samples` frames.
 *
 * 1. At most one frame is pending. While the viewer's socket is full, the stream is not read, so a slow
 *    viewer falls behind in the brokers' log and skips nothing.
 * 2. The position passes an entry only with its last part.
 * 3. The first frame waits until every partition has started, unless it is full or names a cause of delay.
 */
import { sleep, type Clock } from '@ringwatch/kernel';
import { encodeFrame, type WireSeries } from '../frame.ts';
import type { ViewerLink } from '../hub/channel-group.ts';
import type { FeedEvent } from '../hub/report-feed.ts';
import { SAMPLE_PAGE_CHARS, SAMPLES_WAIT_FROM_BYTES } from '../limits.ts';
import type { SampleProgress } from './sample-progress.ts';
import type { SourceHealth } from './source-health.ts';
import { seriesChars, toWireSeries } from './wire-series.ts';

export type SampleLink = Pick<ViewerLink, 'moment' | 'perform'>;

export interface SampleStreamOptions {
  readonly id: string;
  readonly link: SampleLink;
  readonly progress: SampleProgress;
  readonly health: SourceHealth;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const BATCH_MS = 100;
/** How often a full frame checks the socket for capacity. */
const DRAIN_POLL_MS = 20;
/** A subscription without samples receives its position this often. */
const HEARTBEAT_MS = 5_000;

export class SampleStream {
  #series: WireSeries[] = [];
  #deleted: string[] = [];
  #pendingChars = 0;
  #sentMissing = '';
  #heartbeatAtMs = -Infinity;
  #cancelTick = (): void => undefined;

  constructor(private readonly options: SampleStreamOptions) {}

  /** Runs until the signal aborts. @throws {Fault} as {@link SourceHealth.record}. */
  async forward(events: AsyncIterable<FeedEvent>): Promise<void> {
    const { clock, health, signal } = this.options;
    this.#scheduleTick();
    try {
      for await (const event of events) {
        health.record(event, clock.monotonicMs());
        this.#apply(event);
        while (this.#pendingChars >= SAMPLE_PAGE_CHARS && !signal.aborted) {
          if (this.#canSend) this.#send();
          else await sleep(clock, DRAIN_POLL_MS, signal);
        }
        if (signal.aborted) return;
      }
    } finally {
      this.#cancelTick();
    }
  }

  get #canSend(): boolean {
    const { link, signal } = this.options;
    return !signal.aborted && link.moment().bufferedBytes < SAMPLES_WAIT_FROM_BYTES;
  }

  get #isDue(): boolean {
    const { clock, health, progress } = this.options;
    const nowMs = clock.monotonicMs();
    if (health.missing(nowMs).join() !== this.#sentMissing) return true;
    if (progress.isStarting) return false;
    return this.#pendingChars > 0 || progress.hasGap || nowMs >= this.#heartbeatAtMs;
  }

  #apply(event: FeedEvent): void {
    const { progress } = this.options;
    if (event.kind === 'reset') {
      progress.restart(event);
    } else if (event.kind === 'applied') {
      for (const series of event.series ?? []) {
        this.#series.push(toWireSeries(series));
        this.#pendingChars += seriesChars(series);
      }
      if (event.partial !== true) progress.advance(event.partition, event.index);
    } else if (event.kind === 'forgotten') {
      this.#deleteHosts(new Set(event.hostIds));
      progress.advance(event.partition, event.index);
    } else if (event.kind === 'idle' && event.reached !== undefined) {
      progress.advance(event.reached.partition, event.reached.index);
    }
  }

  /** A frame's deletions apply before its samples, so the pending samples of these hosts are dropped. */
  #deleteHosts(hostIds: ReadonlySet<string>): void {
    this.#series = this.#series.filter(({ host }) => !hostIds.has(host));
    for (const hostId of hostIds) {
      this.#deleted.push(hostId);
      this.#pendingChars += hostId.length;
    }
  }

  #scheduleTick(): void {
    this.#cancelTick = this.options.clock.after(BATCH_MS, () => {
      this.#scheduleTick();
      if (this.#canSend && this.#isDue) this.#send();
    });
  }

  #send(): void {
    const { id, link, health, progress } = this.options;
    const { wallMs, monotonicMs } = link.moment();
    const missing = health.missing(monotonicMs);
    const announced = progress.announce();
    const text = encodeFrame({
      type: 'samples',
      id,
      serverTimeMs: wallMs,
      ...announced,
      ...(missing.length > 0 && { missing }),
      ...(this.#deleted.length > 0 && { forgotten: this.#deleted }),
      series: this.#series,
    });
    this.#series = [];
    this.#deleted = [];
    this.#pendingChars = 0;
    this.#sentMissing = missing.join();
    if (announced.position !== undefined) this.#heartbeatAtMs = monotonicMs + HEARTBEAT_MS;
    link.perform([{ kind: 'send', text }]);
  }
}
