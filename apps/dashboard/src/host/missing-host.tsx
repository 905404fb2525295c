import type { JSX } from 'preact';
import { FLEET, formatRoute, navigate } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';

/** Shown instead of the charts for an unknown host. The name may be misspelt, or it has not reported yet. */
export function MissingHost({ hostId }: { readonly hostId: string }): JSX.Element {
  return (
    <main class="page centred">
      <section class="card empty">
        <h1 dir="auto">{shownName(hostId)}</h1>
        <p>No host of this name has reported.</p>
        <p class="muted">Its charts will appear here when it sends its first report.</p>
        <a href={formatRoute(FLEET)} onClick={(event) => followLink(event, () => navigate(FLEET))}>
          All hosts
        </a>
      </section>
    </main>
  );
}
