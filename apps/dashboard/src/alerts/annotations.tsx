/** The annotations of an alert, with their links. */
import type { JSX } from 'preact';
import type { Labels } from '../chart/prometheus-api.ts';
import { shownName } from '../shell/shown-name.ts';
import { CHART_URL, hasButton, isWebUrl, RUNBOOK_NAMES, splitLinks } from './annotation-links.ts';

const CODE_SPAN = /`([^`\n]+)`/;

interface AnnotationsProps {
  readonly annotations: Labels;
}

function findRunbook(annotations: Labels): string | undefined {
  return RUNBOOK_NAMES.find((name) => isWebUrl(annotations[name]?.trim() ?? ''));
}

export function RunbookLink({ annotations }: AnnotationsProps): JSX.Element | null {
  const name = findRunbook(annotations);
  if (name === undefined) return null;
  const url = annotations[name]?.trim();
  return (
    <a class="button" href={url} title={url} target="_blank" rel="noreferrer">
      Runbook
    </a>
  );
}

/** The annotations other than the summary and the links. */
export function OtherAnnotations({ annotations }: AnnotationsProps): JSX.Element {
  const {
    summary: _summary,
    description,
    data_missing: dataMissing,
    top_consumer: consumer,
    ...others
  } = annotations;
  const runbook = findRunbook(annotations);
  return (
    <>
      {dataMissing && <p class="note note-warn query-note">{dataMissing}</p>}
      {consumer && (
        <p class="annotation">
          <span class="muted">Top consumer:</span> <bdi>{consumer}</bdi>
        </p>
      )}
      {description && (
        <p class="annotation muted">
          {description
            .split(CODE_SPAN)
            .map((text, at) =>
              at % 2 === 1 ? <code key={at}>{text}</code> : <LinkedText key={at} text={text} />,
            )}
        </p>
      )}
      {Object.entries(others)
        .filter(([name, text]) => name !== runbook && !(name === CHART_URL && hasButton(text)))
        .map(([name, text]) => (
          <p key={name} class="annotation">
            <span class="muted">{shownName(name)}:</span> <LinkedText text={text} />
          </p>
        ))}
    </>
  );
}

export function Summary({ annotations: { summary } }: AnnotationsProps): JSX.Element | null {
  if (!summary) return null;
  return (
    <p class="annotation summary">
      <LinkedText text={summary} />
    </p>
  );
}

function LinkedText({ text: whole }: { readonly text: string }): JSX.Element {
  const link = (url: string, key: number): JSX.Element => (
    <a key={key} href={url} target="_blank" rel="noreferrer">
      {url}
    </a>
  );
  return <>{splitLinks(whole).map(({ text, isLink }, at) => (isLink ? link(text, at) : text))}</>;
}
