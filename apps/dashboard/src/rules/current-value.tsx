import { hasHistograms } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { queryInstant, type QueryResult } from '../chart/prometheus-api.ts';
import { usePolled } from '../chart/use-polled.ts';
import { formatExact, type Unit } from '../format/units.ts';
import { RELATIONS, type AlertDraft } from './alert-draft.ts';
import { DEBOUNCE_MS } from './alert-preview.tsx';
import type { Threshold } from './threshold.ts';

const SERIES_MAX = 1_000;
const DIGITS = 4;
const HISTOGRAM_REMEDY = 'Apply histogram_quantile or histogram_count.';

export interface CurrentValueProps {
  readonly draft: AlertDraft;
  readonly threshold: Threshold;
}

/** Shows the current values and the threshold in one unit, so that a wrong scale stands out. */
export function CurrentValue({ draft, threshold: { unit, value } }: CurrentValueProps): JSX.Element | null {
  const { query, operator, choice } = draft;
  const load = async (signal: AbortSignal): Promise<QueryResult | undefined> => {
    if (query.trim() === '') return undefined;
    await new Promise((resolve) => setTimeout(resolve, DEBOUNCE_MS));
    return queryInstant(query, undefined, SERIES_MAX, signal);
  };
  // The preview reports a query's error.
  const { value: result, loading, problem } = usePolled(query, load, undefined);
  if (query.trim() === '') return null;
  const hasResult = result !== undefined && !loading && problem === undefined;
  return (
    <p class="muted current-value">
      {hasResult && <span>{describeValues(result, choice?.measure.title ?? 'The query', unit)}</span>}{' '}
      {value !== undefined && (
        <span>
          The rule fires {RELATIONS.get(operator)} {formatInUnit(value, unit)}.
        </span>
      )}
    </p>
  );
}

function describeValues({ series, truncated }: QueryResult, title: string, unit: Unit | undefined): string {
  if (series.some(hasHistograms))
    return `${title} returns native histograms, which never meet a threshold. ${HISTOGRAM_REMEDY}`;
  const values = series.map(({ values }) => Number(values.at(-1)?.[1])).filter(Number.isFinite);
  if (values.length === 0) return `${title} has no value now.`;
  const low = formatInUnit(Math.min(...values), unit);
  const high = formatInUnit(Math.max(...values), unit);
  const subject = truncated ? `The first ${SERIES_MAX} series are` : `${title} is`;
  return low === high ? `${subject} now at ${low}.` : `${subject} now between ${low} and ${high}.`;
}

function formatInUnit(value: number, unit: Unit | undefined): string {
  return formatExact(value, unit ?? 'plain', undefined, unit === undefined ? DIGITS : 0);
}
