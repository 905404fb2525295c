/** The banner for connection problems: the cause, the age of the data and the next retry. */
import type { JSX } from 'preact';
import { isCutOff, type ConnectionState } from '@ringwatch/live-client';
import { formatAge } from '../format/units.ts';
import { brokerOutage, hasFailover, live, nowMs, reconnect } from '../live/live-state.ts';
import { route } from '../route.ts';

export function ConnectionBanner(): JSX.Element | null {
  const state = live.state.value;
  const { value: rejected } = live.rejected;
  if (rejected !== undefined) {
    return (
      <Banner kind="error" title="This view cannot receive live updates.">
        {rejected.detail}
      </Banner>
    );
  }
  if (state.quietSinceMs !== undefined) {
    return (
      <Banner kind="warn" title="The gateway is not responding." retry>
        {ageText(state)} The status of the hosts is unknown.
      </Banner>
    );
  }
  switch (state.phase) {
    case 'connecting':
      return null; // The waiting page already shows this.
    case 'empty':
      return isCutOff(state) ? <StaleBanner state={state} /> : <LiveNotes state={state} />;
    case 'live':
      return <LiveNotes state={state} />;
    case 'stale':
      return <StaleBanner state={state} />;
    case 'reconnecting':
      return (
        <Banner kind="warn" title="The connection to the gateway is lost." retry>
          {ageText(state)} {retryText(state)}
        </Banner>
      );
    case 'error':
      return (
        <Banner kind="error" title={errorTitle(state)} retry>
          {state.fault?.detail}
        </Banner>
      );
  }
}

function StaleBanner({ state }: { state: ConnectionState }): JSX.Element {
  // For a stale gateway, the title states the cause, and `missing` would only repeat it.
  const causes = state.source?.state === 'stale' ? [] : (state.source?.missing ?? []);
  return (
    <Banner kind="warn" title={staleTitle(state)}>
      {ageText(state)} {brokerOutage.value && 'The status of the hosts is unknown.'} {sentenceOf(causes)}
    </Banner>
  );
}

/** How long the notice about skipped reports stays visible. */
const SKIPPED_SHOWN_MS = 10_000;

/** Notices about missing data while the page is live. */
function LiveNotes({ state }: { state: ConnectionState }): JSX.Element | null {
  const { source, skipped, skippedAtMs, fault } = state;
  if (fault) {
    return (
      <Banner kind="error" title="The gateway rejected a subscription.">
        {fault.detail}
      </Banner>
    );
  }
  if (source?.unreachablePartitions) {
    return (
      <Banner kind="warn" title="The brokers cannot accept all reports.">
        The status of the silent hosts is unknown, and some hosts may be missing. {sentenceOf(source.missing)}
      </Banner>
    );
  }
  if (source?.partial) {
    return (
      <Banner kind="warn" title="Some hosts may be missing.">
        {sentenceOf(source.missing)}
      </Banner>
    );
  }
  if (skippedAtMs === undefined || nowMs.value - skippedAtMs > SKIPPED_SHOWN_MS) return null;
  return (
    <Banner kind="info" title="This page cannot keep up with the updates.">
      The server has skipped {skipped} reports so far; the newest are always shown.
    </Banner>
  );
}

interface BannerProps {
  readonly kind: 'info' | 'warn' | 'error';
  readonly title: string;
  readonly retry?: boolean;
  readonly children: unknown;
}

function Banner({ kind, title, retry = false, children }: BannerProps): JSX.Element {
  return (
    <div class={`banner note-${kind}`} role={kind === 'error' ? 'alert' : 'status'}>
      <span>
        <b>{title}</b> {children as JSX.Element}
      </span>
      {retry && (
        <button type="button" class="button" onClick={reconnect}>
          Try now
        </button>
      )}
    </div>
  );
}

function errorTitle({ fault }: ConnectionState): string {
  if (fault?.reason === 'frame_version')
    return 'The gateway uses a different protocol version: reload the page.';
  return 'The gateway rejected the connection.';
}

function staleTitle({ source }: ConnectionState): string {
  if (source?.state === 'connecting') return 'The gateway is still connecting to its brokers.';
  if (source?.state === 'unavailable') return 'The gateway cannot reach its brokers.';
  if (source?.state === 'stale') return 'The gateway is receiving no data from its brokers.';
  if (source?.unreachablePartitions) return 'The brokers cannot accept reports.';
  if (brokerOutage.value) return 'The brokers are recovering from a failure.';
  if (hasFailover.value === undefined) return 'No new reports have arrived.';
  return route.value.page === 'host' ? 'This host is not reporting.' : 'No hosts are reporting.';
}

function ageText({ dataAtMs }: ConnectionState): string {
  if (dataAtMs === undefined) return 'No data has been received yet.';
  return `The data shown is ${formatAge(nowMs.value - dataAtMs)} old.`;
}

/** Joins the gateway's sentence fragments into one sentence. */
function sentenceOf(parts: readonly string[]): string {
  const text = parts.join('; ');
  return text === '' ? '' : `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}

function retryText({ retryAtMs }: ConnectionState): string {
  if (retryAtMs === undefined) return 'Trying now …';
  return `Next try in ${Math.max(0, Math.ceil((retryAtMs - nowMs.value) / 1000))} s.`;
}
