import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { usePolled } from '../chart/use-polled.ts';
import { formatInstant } from '../format/instant.ts';
import { findHost, retireHost } from '../live/rest.ts';
import { shownName } from '../shell/shown-name.ts';
import { ActionButton } from './action-button.tsx';

const REFRESH_MS = 10_000;

/** A button that retires the host, or the badge of a retired host. */
export function RetireHost({ hostId }: { readonly hostId: string }): JSX.Element {
  const [requests, setRequests] = useState(0);
  const { value: host } = usePolled(
    `${requests} ${hostId}`,
    (signal) => findHost(hostId, signal),
    REFRESH_MS,
  );
  if (host?.retiredAt !== undefined) {
    return (
      <span class="badge" role="status" title={`Retired by ${shownName(host.retiredBy ?? '')}`}>
        retired {formatInstant(Math.floor(host.retiredAt))}
      </span>
    );
  }
  const run = async (signal: AbortSignal): Promise<void> => {
    await retireHost(hostId, signal);
    setRequests(requests + 1);
  };
  return (
    <ActionButton verb="Retire" doing="Retiring" run={run}>
      <b dir="auto">{shownName(hostId)}</b> keeps its history, and raises no built-in alert such as
      HostOffline. It returns when it sends new data, so stop it first.
    </ActionButton>
  );
}
