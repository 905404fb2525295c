/** Wires the table, the feed and the hub of one host scope together. */
import { LatestTable } from '../latest-table.ts';
import { LiveHub, type LiveHubOptions } from './live-hub.ts';
import type { ReplayBuffer } from './replay-buffer.ts';
import { ReportFeed, type FeedEvent, type ReportFeedOptions } from './report-feed.ts';

export interface LiveViewOptions
  extends
    Pick<LiveHubOptions, 'clock' | 'intervalMs' | 'backends' | 'features' | 'observer' | 'samples'>,
    Pick<ReportFeedOptions, 'inScope' | 'describeFault'> {
  /** The gateway's buffer. The one view without `inScope` writes it. */
  readonly replay: ReplayBuffer;
}

export class LiveView {
  readonly latest = new LatestTable();
  readonly feed: ReportFeed;
  readonly hub: LiveHub;

  constructor({ replay, inScope, describeFault, ...hubOptions }: LiveViewOptions) {
    const { latest } = this;
    const { clock } = hubOptions;
    const written = inScope === undefined ? replay : undefined;
    const feed = new ReportFeed({ latest, clock, inScope, describeFault, replay: written });
    this.feed = feed;
    this.hub = new LiveHub({
      ...hubOptions,
      latest,
      replay: { buffer: replay, inScope: inScope ?? (() => true) },
      ready: () => feed.primed,
      position: () => feed.position,
      status: () => feed.status,
    });
  }

  /**
   * Starts the hub, and feeds it until `events` ends. The caller stops the hub.
   * @param onSnapshot called after each complete load of the table.
   */
  follow(events: AsyncIterable<FeedEvent>, onSnapshot?: () => void): Promise<void> {
    const { feed, hub } = this;
    hub.start();
    return feed.follow(events, {
      onReports: (reports) => hub.publish(reports),
      onForgotten: (hostIds) => hub.deleteHosts(hostIds),
      onSnapshot: () => {
        hub.restart();
        onSnapshot?.();
      },
      onStatus: (status) => hub.broadcast({ type: 'status', status }),
    });
  }
}
