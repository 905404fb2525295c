/** One gateway process: the production views, feeds and replay buffer, without sockets. */
import {
  HUB_FEATURES,
  LiveView,
  ReplayBuffer,
  SampleSlots,
  type LiveHub,
  type LiveViewOptions,
} from '@ringwatch/live';
import { Feed, type Brokers } from './brokers.suite.ts';
import type { World } from './world.suite.ts';

export const isWebHost = (hostId: string): boolean => hostId.startsWith('web-');

export class Gateway {
  running = true;
  readonly feeds: Feed[] = [];
  /** The hub of all hosts, and the hub of viewers that are limited to `web-*`. */
  readonly hubs: { readonly all: LiveHub; readonly web: LiveHub };
  readonly #stopped = new AbortController();

  constructor(world: World, brokers: Brokers, replayBytes?: number) {
    const replay = new ReplayBuffer(world, replayBytes);
    const slots = new SampleSlots();
    const open = (scope?: LiveViewOptions['scope']): LiveView => {
      const feed = new Feed(world, brokers);
      this.feeds.push(feed);
      const view = new LiveView({
        clock: world,
        replay,
        scope,
        subscribe: (request) => feed.subscribe(request),
        intervalMs: () => 1_000,
        backends: {},
        samples: {
          slots,
          subscribe: (request) => brokers.samples.subscribe(request, scope?.has),
          describeFault: String,
        },
        features: () => [...HUB_FEATURES, 'webtransport'],
        observer: { onResume: () => world.count('resume'), onReset: (reason) => world.count(reason) },
      });
      void view.follow(this.#stopped.signal);
      return view;
    };
    const all = open();
    this.hubs = { all: all.hub, web: open({ has: isWebHost, all }).hub };
  }

  stop(): void {
    this.running = false;
    for (const hub of Object.values(this.hubs)) hub.stop();
    this.#stopped.abort();
  }
}
