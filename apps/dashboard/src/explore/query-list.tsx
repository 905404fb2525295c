import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { QUERIES_MAX } from './explore-params.ts';
import { QueryError } from './query-error.tsx';
import { QueryField } from './query-field.tsx';
import { queryName, type RejectedQuery } from './run-queries.ts';

export interface QueryListProps {
  /** The expressions in the URL. They replace the drafts whenever they change. */
  readonly queries: readonly string[];
  readonly rejected: RejectedQuery | undefined;
  onRun(queries: readonly string[]): void;
}

/** The editors of the Explore page. An edit stays a draft until the user runs it. */
export function QueryList({ queries, rejected, onRun }: QueryListProps): JSX.Element {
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
          {rejected?.index === i && <QueryError expression={queries[i] ?? ''} error={rejected.detail} />}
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
