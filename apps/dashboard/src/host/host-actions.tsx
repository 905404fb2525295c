import type { JSX } from 'preact';
import { DeleteHost } from './delete-host.tsx';
import { RetireHost } from './retire-host.tsx';

/** The buttons of a host's page. The first paint does not wait for them. */
export function HostActions({ hostId }: { readonly hostId: string }): JSX.Element {
  return (
    <>
      <RetireHost hostId={hostId} />
      <DeleteHost hostId={hostId} />
    </>
  );
}
