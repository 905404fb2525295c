import type { JSX } from 'preact';
import { seriesNames } from '../chart/promql-text.ts';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled, type Polled } from '../chart/use-polled.ts';
import { formatInstant, formatTimeAmong } from '../format/instant.ts';
import { formatTick, type Unit } from '../format/units.ts';
import type { TimeSpan } from '../route.ts';
import { previewAlert, type Preview, type PreviewedRule } from './alert-rules-api.ts';

export const DEBOUNCE_MS = 300;

/** Loads the preview once the condition has stopped changing. */
export function usePreview(
  condition: PreviewedRule | undefined,
  span: TimeSpan,
): Polled<Preview | undefined> {
  const load = async (signal: AbortSignal): Promise<Preview | undefined> => {
    if (condition === undefined) return undefined;
    await new Promise((resolve) => setTimeout(resolve, DEBOUNCE_MS));
    return previewAlert(condition, span, signal);
  };
  return usePolled(JSON.stringify([condition, span]), load, undefined);
}

export interface AlertPreviewProps {
  readonly polled: Polled<Preview | undefined>;
  readonly span: TimeSpan;
  readonly unit: Unit | undefined;
}

export function AlertPreview({ polled, span, unit }: AlertPreviewProps): JSX.Element {
  const { value: preview, loading } = polled;
  if (loading) return <p class="muted">Loading the preview …</p>;
  const times = preview?.total === 1 ? 'once' : `${preview?.total} times`;
  return (
    <>
      {preview && (
        <p role="status">
          <b>The alert would have fired {times}</b> from {formatInstant(span.start)} to{' '}
          {formatInstant(span.end)}, evaluated every {formatTick(preview.stepMs / 1_000, 'seconds')}.
          {preview.total > preview.firings.length && ` The table has the last ${preview.firings.length}.`}
        </p>
      )}
      <QueryNotes polled={polled} warnings={preview?.warnings ?? []} />
      {preview && preview.total > 0 && (
        <Firings firings={preview.firings.toReversed()} span={span} unit={unit} />
      )}
    </>
  );
}

export function IncompleteNote(): JSX.Element {
  return <p class="muted">The preview of past alerts needs a complete condition.</p>;
}

function Firings({
  firings,
  span,
  unit = 'number',
}: Pick<Preview, 'firings'> & Omit<AlertPreviewProps, 'polled'>): JSX.Element {
  const timeOf = (ms: number): string => formatTimeAmong(ms / 1_000, span.start, span.end);
  return (
    <div class="chart-table" tabIndex={0} role="region" aria-label="Firings">
      <table>
        <thead>
          <tr>
            <th scope="col">Fired</th>
            <th scope="col">Resolved</th>
            <th scope="col">Value</th>
            <th scope="col">Series</th>
          </tr>
        </thead>
        <tbody>
          {firings.map(({ labels, value, firedAtMs, resolvedAtMs }, i) => (
            <tr key={i}>
              <td>{timeOf(firedAtMs)}</td>
              <td>{resolvedAtMs === undefined ? 'still firing' : timeOf(resolvedAtMs)}</td>
              <td title={value}>{formatTick(Number(value), unit)}</td>
              <td>{seriesNames([labels])}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
