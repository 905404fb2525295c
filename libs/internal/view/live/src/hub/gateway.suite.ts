/** A gateway without sockets: the production views and buffer, driven by events that a spec pushes. */
import { settle, type FakeClock } from '@ringwatch/kernel/fake';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { encodeFrame, type ServerFrame, type SubscribeFrame } from '../frame.ts';
import { parseServerFrame } from '../parse-server-frame.ts';
import type { Viewer } from './live-hub.ts';
import { LiveView, REST_AFTER_MS, type LiveViewOptions } from './live-view.ts';
import type { FeedEvent } from './report-feed.ts';

export function report(hostId: string, timestamp: number, key = 'load1'): Report {
  const values = packValues([timestamp]);
  return {
    hostId,
    timestamp,
    intervalMs: 0,
    labels: undefined,
    schema: schemaOf([key]),
    values,
    late: false,
  };
}

export class TestViewer implements Viewer {
  bufferedBytes = 0;
  /** Makes every frame count as unsent data, until the spec lowers `bufferedBytes`. */
  buffering = false;
  readonly frames: ServerFrame[] = [];

  send(data: string | Buffer): void {
    this.frames.push(parseServerFrame(String(data)));
    if (this.buffering) this.bufferedBytes += data.length;
  }

  close(code: number): void {
    throw new Error(`the viewer was closed with code ${code}`);
  }
}

export function subscribeViewer(
  { hub }: LiveView,
  fields: Omit<SubscribeFrame, 'type' | 'id'>,
  viewer = new TestViewer(),
): TestViewer {
  hub.enter(viewer);
  hub.receive(viewer, encodeFrame({ type: 'subscribe', id: 's', ...fields }));
  return viewer;
}

/** A view that is kept awake, so that it has only one subscription. */
export class TestView extends LiveView {
  readonly #queue: FeedEvent[] = [];
  #notify = (): void => undefined;

  constructor(
    options: Pick<LiveViewOptions, 'replay' | 'scope' | 'observer' | 'samples'> & { clock: FakeClock },
  ) {
    super({ ...options, intervalMs: () => 1_000, backends: {}, subscribe: () => this.#events() });
    const stayAwake = (): void => {
      this.wake();
      options.clock.after(REST_AFTER_MS / 2, stayAwake);
    };
    stayAwake();
    void this.follow(new AbortController().signal);
  }

  async push(...events: FeedEvent[]): Promise<void> {
    this.#queue.push(...events);
    this.#notify();
    do await settle();
    while (this.#queue.length > 0);
  }

  subscribe(fields: Omit<SubscribeFrame, 'type' | 'id'>, viewer?: TestViewer): TestViewer {
    return subscribeViewer(this, fields, viewer);
  }

  async *#events(): AsyncGenerator<FeedEvent> {
    for (;;) {
      const event = this.#queue.shift();
      if (event === undefined) await new Promise<void>((resolve) => (this.#notify = resolve));
      else yield event;
    }
  }
}
