/** One gateway process: the production views, feeds and replay buffer, without sockets. */
import { HUB_FEATURES, LiveView, ReplayBuffer, SampleSlots, type LiveHub } from '@ringwatch/live';
import { Feed, type Brokers } from './brokers.suite.ts';
import type { World } from './world.suite.ts';

export const isWebHost = (hostId: string): boolean => hostId.startsWith('web-');

export class Gateway {
  running = true;
  readonly feeds: Feed[] = [];
  /** The hub of all hosts, and the hub of viewers that are limited to `web-*`. */
  readonly hubs: { readonly all: LiveHub; readonly web: LiveHub };

  constructor(world: World, brokers: Brokers, replayBytes?: number) {
    const replay = new ReplayBuffer(world, replayBytes);
    const slots = new SampleSlots();
    const open = (inScope?: (hostId: string) => boolean): LiveHub => {
      const view = new LiveView({
        clock: world,
        replay,
        inScope,
        intervalMs: () => 1_000,
        backends: {},
        samples: {
          slots,
          subscribe: (request) => brokers.samples.subscribe(request, inScope),
          describeFault: String,
        },
        features: () => [...HUB_FEATURES, 'webtransport'],
        observer: { onResume: () => world.count('resume'), onReset: (reason) => world.count(reason) },
      });
      const feed = new Feed(world, brokers);
      this.feeds.push(feed);
      void view.follow(feed.events());
      return view.hub;
    };
    this.hubs = { all: open(), web: open(isWebHost) };
  }

  stop(): void {
    this.running = false;
    for (const hub of Object.values(this.hubs)) hub.stop();
    for (const feed of this.feeds) feed.ended = true;
  }
}
