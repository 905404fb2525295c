import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { clearHistory, readHistory } from './query-history.ts';
import { QueryPicker, type QueryPickerProps } from './query-picker.tsx';

export function HistoryList({ onPick }: Pick<QueryPickerProps, 'onPick'>): JSX.Element {
  const [queries, setQueries] = useState(readHistory);
  if (queries.length === 0) return <p class="dialog-text muted">This browser has no recorded queries.</p>;
  const choices = queries.map((query) => ({ name: query.replaceAll(/\s+/g, ' '), query }));
  const clear = (): void => {
    clearHistory();
    setQueries([]);
  };
  return (
    <>
      <QueryPicker choices={choices} noun="queries" onPick={onPick} />
      <div class="dialog-buttons">
        <button type="button" class="button" onClick={clear}>
          Clear history
        </button>
      </div>
    </>
  );
}
