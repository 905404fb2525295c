import type { JSX } from 'preact';
import { deleteHost } from '../live/rest.ts';
import { FLEET, navigate } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { ActionButton } from './action-button.tsx';

/** A button that deletes the host and its reports. */
export function DeleteHost({ hostId }: { readonly hostId: string }): JSX.Element {
  const run = async (signal: AbortSignal): Promise<void> => {
    await deleteHost(hostId, signal);
    navigate(FLEET);
  };
  return (
    <ActionButton verb="Delete" doing="Deleting" isDestructive run={run}>
      <b dir="auto">{shownName(hostId)}</b> and all its data will be deleted. If it sends data again, it
      reappears without its history. To keep the history, retire the host instead.
    </ActionButton>
  );
}
