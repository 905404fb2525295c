import type { JSX } from 'preact';
import { excerptOf } from './error-position.ts';

export interface QueryErrorProps {
  readonly expression: string;
  readonly error: string;
}

/** The error of a rejected query. A syntax or type error is marked in an excerpt of the expression. */
export function QueryError({ expression, error }: QueryErrorProps): JSX.Element {
  const excerpt = excerptOf(expression, error);
  return (
    <div class="note note-error query-note" role="alert">
      <b>{excerpt ? `Line ${excerpt.line}, column ${excerpt.column}:` : 'The query failed.'}</b>{' '}
      {excerpt?.message ?? error}
      {excerpt && (
        <pre class="excerpt">
          {excerpt.before}
          <mark>{excerpt.token || ' '}</mark>
          {excerpt.after}
        </pre>
      )}
    </div>
  );
}
