import type { JSX } from 'preact';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled } from '../chart/use-polled.ts';
import type { TimeSpan } from '../route.ts';
import { confirmQuery, loadCatalogue } from './metric-catalogue.ts';
import { QueryPicker, type QueryPickerProps } from './query-picker.tsx';

export interface MetricBrowserProps extends Pick<QueryPickerProps, 'onPick'> {
  readonly span: TimeSpan;
}

/** The metrics of a time range, with their types and help texts. */
export function MetricBrowser({ span, onPick }: MetricBrowserProps): JSX.Element {
  const polled = usePolled('metrics', (signal) => loadCatalogue(span, signal), undefined);
  const { metrics = [], warnings = [] } = polled.value ?? {};
  const pick = async (query: string): Promise<void> => {
    const metric = metrics.find((each) => each.query === query);
    onPick(metric === undefined ? query : await confirmQuery(metric, span));
  };
  return (
    <>
      <QueryNotes polled={polled} warnings={warnings} />
      <QueryPicker
        choices={metrics}
        noun="metrics"
        isLoading={polled.loading}
        onPick={(query) => void pick(query)}
      />
    </>
  );
}
