import type { JSX } from 'preact';
import { formatTime } from '../format/instant.ts';
import { mergeGaps } from './gap-texts.ts';
import { INFO, isInfo, isPartial, PARTIAL } from './prometheus-api.ts';
import type { Polled } from './use-polled.ts';

const WARNINGS_MAX = 5;

export interface QueryNotesProps {
  readonly polled: Polled<unknown>;
  readonly warnings: readonly string[];
}

/** The error of a query, the gaps of a partial result, other warnings, and notices. */
export function QueryNotes({ polled: { problem, value, atMs }, warnings }: QueryNotesProps): JSX.Element {
  const distinct = [...new Set(warnings)];
  const gaps = distinct.filter(isPartial).map((text) => text.slice(PARTIAL.length));
  const infos = distinct.filter(isInfo).map((text) => text.slice(INFO.length));
  return (
    <>
      {problem && (
        <p class="note note-error query-note" role="alert">
          <b>
            {value === undefined ? 'The query failed.' : `Not updated since ${formatTime(atMs / 1_000)}.`}
          </b>{' '}
          {problem.status === 0 ? `${problem.title}.` : problem.detail}
        </p>
      )}
      <Warnings title="Partial result." texts={mergeGaps(gaps)} />
      <Warnings title="Warning." texts={distinct.filter((text) => !isPartial(text) && !isInfo(text))} />
      <Warnings title="Note." texts={infos} tone="info" />
    </>
  );
}

function Warnings({
  title,
  texts,
  tone = 'warn',
}: {
  readonly title: string;
  readonly texts: readonly string[];
  readonly tone?: 'warn' | 'info';
}): JSX.Element | null {
  if (texts.length === 0) return null;
  const more = texts.length - WARNINGS_MAX;
  return (
    <p class={`note note-${tone} query-note`} role="status">
      <b>{title}</b> {texts.slice(0, WARNINGS_MAX).join('; ')}
      {more > 0 && `; and ${more} more`}
    </p>
  );
}
