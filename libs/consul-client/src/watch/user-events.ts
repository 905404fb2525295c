/** Consul's user events. Gossip delivers each event promptly and at most once. */
import type { ConsulLink } from '../link/consul-link.ts';
import { WAIT_MS, type Query } from './follow.ts';

export interface UserEvent {
  readonly id: string;
  readonly name: string;
  readonly payload: Buffer;
}

interface EventItem {
  readonly ID: string;
  readonly Name: string;
  readonly Payload: string | null;
}

export function eventOf({ ID, Name, Payload }: EventItem): UserEvent {
  return { id: ID, name: Name, payload: Buffer.from(Payload ?? '', 'base64') };
}

/**
 * Queries an agent's recent events. Their index is an unordered 64-bit number, so it is kept as an opaque
 * string, and a local response counter serves as the index.
 */
export function eventsOf(link: ConsulLink, name: string | undefined): Query<readonly UserEvent[]> {
  let answers = 0;
  let opaque: string | undefined;
  return {
    ask: async (after, signal) => {
      const wait = after === undefined ? {} : { index: opaque, waitMs: WAIT_MS };
      const { body, headers } = await link.ask(({ event }, common) => event.list({ name, ...common }), {
        ...wait,
        signal,
      });
      opaque = headers['x-consul-index'];
      return { value: ((body ?? []) as readonly EventItem[]).map(eventOf), index: ++answers };
    },
    isSame: (a, b) => newEvents(a, b).length === 0,
  };
}

/** Returns the events in `now` that are not in `before`. */
export function newEvents(before: readonly UserEvent[], now: readonly UserEvent[]): readonly UserEvent[] {
  const known = new Set(before.map(({ id }) => id));
  return now.filter(({ id }) => !known.has(id));
}
