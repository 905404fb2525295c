import type { JSX } from 'preact';
import { formatAge } from '../format/units.ts';
import { serverNowMs } from '../live/live-state.ts';
import type { KnownHost } from '../live/rest.ts';

/** The time since a host's last samples arrived. As a component, it renders alone when the clock ticks. */
export function SampleAge({ host }: { readonly host: KnownHost }): JSX.Element {
  return <>{formatAge(serverNowMs() - host.lastSeen * 1_000)} ago</>;
}
