/** The gateway's time, from the `Date` header of its responses. The viewer's own clock may be wrong. */
import { signal } from '@preact/signals';

/** The header omits milliseconds. */
const RESOLUTION_MS = 1_000;
/** A smaller correction waits for the next refresh. */
const RELOAD_ABOVE_MS = 5_000;
/** Gateways that disagree behind one address must not cause a loop of reloads. */
const RELOAD_INTERVAL_MS_MIN = 60_000;

let offsetMs = 0;
let reloadedAtMs = -Infinity;

/** Increases when the page has requested data with a wrong time, and must load it again. */
export const clockCorrections = signal(0);

/** Corrects the present if a response contradicts it. @param latencyMs the duration of the request. */
export function observeServerDate(header: string | null, latencyMs: number): void {
  const leastMs = Date.parse(header ?? '') - Date.now();
  if (Number.isNaN(leastMs)) return;
  const fits = (ms: number): boolean => ms >= leastMs && ms <= leastMs + RESOLUTION_MS + latencyMs;
  // A busy server may send an outdated header. A correct clock is more precise than the resulting estimate.
  if (fits(0) && Math.abs(offsetMs) <= RELOAD_ABOVE_MS) offsetMs = 0;
  if (fits(offsetMs)) return;
  const isLarge = Math.abs(leastMs - offsetMs) > RELOAD_ABOVE_MS;
  offsetMs = leastMs;
  if (!isLarge || performance.now() - reloadedAtMs < RELOAD_INTERVAL_MS_MIN) return;
  reloadedAtMs = performance.now();
  clockCorrections.value++;
}

/** The present on the gateway's clock, in Unix seconds. */
export function presentSeconds(): number {
  return (Date.now() + offsetMs) / 1_000;
}

/** Returns whether a paused range is over, so that its data needs no refresh. */
export function hasEnded(span: { readonly end: number } | undefined): boolean {
  return span !== undefined && span.end <= presentSeconds();
}

/** Ends a range that contains the present there. */
export function untilPresent<Span extends { readonly start: number; readonly end: number }>(
  span: Span,
): Span {
  const present = Math.floor(presentSeconds());
  return span.start < present && !hasEnded(span) ? { ...span, end: present } : span;
}
