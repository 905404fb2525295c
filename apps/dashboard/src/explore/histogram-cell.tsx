import { BUCKET_BRACKETS, type QueryHistogram } from '@ringwatch/kernel/text';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { formatExact, type Unit } from '../format/units.ts';
import { parseNumber } from '../histograms/heatmap-cells.ts';

interface HistogramCellProps {
  readonly histogram: QueryHistogram;
  /** The unit of the observations. */
  readonly unit: Unit;
}

/** The count and the sum of a native histogram. Its buckets are rendered on request. */
export function HistogramCell({ histogram, unit }: HistogramCellProps): JSX.Element {
  const { count, sum, buckets = [] } = histogram;
  const [isOpen, setOpen] = useState(false);
  const highest = Math.max(...buckets.map(([, , , text]) => parseNumber(text)));
  return (
    <details class="histogram-cell" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        histogram: count <b title={count}>{format(count)}</b>, sum <b title={sum}>{format(sum, unit)}</b>
      </summary>
      {isOpen && buckets.length === 0 && <p class="muted">All buckets are empty.</p>}
      {isOpen && (
        <ul aria-label="Buckets">
          {buckets.map(([rule, lower, upper, text]) => (
            <li key={`${lower} ${upper}`}>
              <span title={`${lower} to ${upper}`}>
                {BUCKET_BRACKETS[rule][0]}
                {format(lower, unit)}, {format(upper, unit)}
                {BUCKET_BRACKETS[rule][1]}
              </span>{' '}
              <b title={text}>{format(text)}</b>
              <i style={{ width: `${Math.max(0, (100 * parseNumber(text)) / highest) || 0}%` }} />
            </li>
          ))}
        </ul>
      )}
    </details>
  );
}

function format(text: string, unit: Unit = 'number'): string {
  const value = parseNumber(text);
  return Number.isFinite(value) ? formatExact(value, unit === 'number' ? 'plain' : unit, undefined) : text;
}
