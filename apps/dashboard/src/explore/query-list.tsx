import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { TimeSpan } from '../route.ts';
import { DialogButton } from '../shell/dialog-button.tsx';
import { QUERIES_MAX } from './explore-params.ts';
import { HistoryList } from './history-list.tsx';
import { MetricBrowser } from './metric-browser.tsx';
import { QueryError } from './query-error.tsx';
import { QueryField } from './query-field.tsx';
import { queryName, type RejectedQuery } from './run-queries.ts';

export interface QueryListProps {
  /** The expressions in the URL. They replace the drafts whenever they change. */
  readonly queries: readonly string[];
  readonly span: TimeSpan;
  readonly rejected: RejectedQuery | undefined;
  onRun(queries: readonly string[]): void;
}

/** The editors of the Explore page. An edit stays a draft until the user runs it. */
export function QueryList({ queries, span, rejected, onRun }: QueryListProps): JSX.Element {
  const [drafts, setDrafts] = useState(atLeastOne(queries));
  // Enter can follow a keystroke before the next render.
  const latest = useRef(drafts);
  const edit = (next: readonly string[]): void => setDrafts((latest.current = next));
  useLayoutEffect(() => edit(atLeastOne(queries)), [JSON.stringify(queries)]);
  const run = (texts = latest.current): void => {
    const given = texts.filter((text) => text.trim() !== '');
    edit(atLeastOne(given));
    onRun(given);
  };
  /** A picked query fills the first empty editor, or else replaces the last query. */
  const pick = (query: string, closeDialog: () => void): void => {
    const empty = latest.current.findIndex((text) => text.trim() === '');
    const index = empty >= 0 ? empty : latest.current.length - 1;
    closeDialog();
    run(latest.current.with(index, query));
  };
  return (
    <section class="queries" aria-label="Queries">
      {drafts.map((text, i) => (
        <div key={i} class="query">
          {drafts.length > 1 && <b class="query-name">{queryName(i)}</b>}
          <QueryField
            text={text}
            label={`Query ${queryName(i)}`}
            hint="PromQL expression"
            onChange={(next) => edit(latest.current.with(i, next))}
            onRun={run}
          />
          {drafts.length > 1 && (
            <button
              type="button"
              class="icon-button"
              aria-label={`Remove query ${queryName(i)}`}
              onClick={() => run(drafts.toSpliced(i, 1))}
            >
              ×
            </button>
          )}
          {rejected?.index === i && <QueryError expression={rejected.expr} error={rejected.detail} />}
        </div>
      ))}
      <div class="query-buttons">
        <button type="button" class="button primary" onClick={() => run()}>
          Run
        </button>
        <button
          type="button"
          class="button"
          disabled={drafts.length >= QUERIES_MAX}
          onClick={() => edit([...drafts, ''])}
        >
          Add query
        </button>
        <DialogButton title="Metrics">
          {(close) => <MetricBrowser span={span} onPick={(query) => pick(query, close)} />}
        </DialogButton>
        <DialogButton title="History">
          {(close) => <HistoryList onPick={(query) => pick(query, close)} />}
        </DialogButton>
        <span class="muted wide-only">
          <kbd>Enter</kbd> runs, <kbd>Shift Enter</kbd> starts a line, <kbd>Ctrl Space</kbd> completes
        </span>
      </div>
    </section>
  );
}

function atLeastOne(queries: readonly string[]): readonly string[] {
  return queries.length === 0 ? [''] : queries;
}
