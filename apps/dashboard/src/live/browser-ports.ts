import type { Clock, Random } from '@ringwatch/kernel';
import { withBase } from './base-path.ts';

/** The kernel's clock in a browser. */
export const browserClock: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after: (delayMs, fire) => {
    const timer = setTimeout(fire, delayMs);
    return () => clearTimeout(timer);
  },
};

export const browserRandom: Random = { next: () => Math.random() };

/** Returns the URL of the gateway's WebSocket endpoint, on the page's own origin. */
export function liveUrl(page: Pick<Location, 'protocol' | 'host'>): string {
  return `${page.protocol === 'https:' ? 'wss' : 'ws'}://${page.host}${withBase('/live')}`;
}
