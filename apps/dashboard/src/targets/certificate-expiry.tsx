import type { JSX } from 'preact';
import { formatInstant, isInstant } from '../format/instant.ts';
import { formatAge } from '../format/units.ts';
import { serverNowMs } from '../live/live-state.ts';

const DAY_MS = 86_400_000;
/** The threshold of the built-in alert. */
const WARNING_MS = 14 * DAY_MS;

export function CertificateExpiry({ seconds }: { readonly seconds: number }): JSX.Element | null {
  if (!isInstant(seconds)) return null;
  const leftMs = 1_000 * seconds - serverNowMs();
  const time = formatInstant(seconds);
  if (leftMs < 0)
    return <p class="target-error">{`Certificate expired ${formatSpan(-leftMs)} ago, on ${time}`}</p>;
  return (
    <p class={leftMs < WARNING_MS ? 'status-text status-late' : 'muted'}>
      {`Certificate expires in ${formatSpan(leftMs)}, on ${time}`}
    </p>
  );
}

function formatSpan(ms: number): string {
  return ms < 2 * DAY_MS ? formatAge(ms) : `${Math.round(ms / DAY_MS)} days`;
}
