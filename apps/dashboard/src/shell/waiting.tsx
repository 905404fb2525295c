import type { JSX } from 'preact';
import { live } from '../live/live-state.ts';
import { RingMark } from './ring-mark.tsx';

/** A placeholder while there is no data yet, so that the page is never blank. */
export function Waiting({ what }: { readonly what: string }): JSX.Element {
  const connecting = live.state.value.phase === 'connecting';
  return (
    <main class="page centred">
      <h1 class="visually-hidden">{what}</h1>
      <div class="waiting" aria-busy={true}>
        <RingMark size={56} />
        <p>
          {connecting ? (
            'Connecting to the gateway …'
          ) : (
            <>
              Waiting for <bdi>{what}</bdi> …
            </>
          )}
        </p>
      </div>
    </main>
  );
}
