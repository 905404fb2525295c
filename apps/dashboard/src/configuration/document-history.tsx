/** A document's current value, and its versions with the fields that each one changed. */
import { jsonDiff } from '@ringwatch/kernel/text';
import type { JSX } from 'preact';
import { usePolled } from '../chart/use-polled.ts';
import { formatInstant } from '../format/instant.ts';
import { shownName } from '../shell/shown-name.ts';
import { getHistory, type DocumentVersion } from './configuration-api.ts';
import { LoadState, permittedValue } from './load-state.tsx';
import { formatWithUnits, splitNotes } from './quantities.ts';

const CHANGES_MAX = 50;

interface HistoryProps {
  readonly family: string;
  readonly documentKey: string;
  /** Undefined if the document is deleted or is not on the current page. */
  readonly current: DocumentVersion | undefined;
}

export function DocumentHistory({ family, documentKey, current }: HistoryProps): JSX.Element {
  const polled = usePolled(
    current?.version ?? '',
    (signal) => getHistory(family, documentKey, signal),
    undefined,
  );
  const versions = permittedValue(polled);
  return (
    <div class="config-history" role="region" aria-label="History">
      {current && <DocumentJson value={current.value} />}
      <div>
        <h3>
          History of <bdi>{shownName(documentKey)}</bdi>
        </h3>
        <LoadState polled={polled} what="the history" />
        {versions?.length === 0 && <p class="muted">No versions are recorded.</p>}
        <ul>
          {versions?.map((version, i) => (
            <li key={version.version}>
              <VersionChanges versions={versions} at={i} />
            </li>
          ))}
        </ul>
      </div>
    </div>
  );
}

/** The notes cannot be selected, so that a copy of the text is valid JSON. */
function DocumentJson({ value }: { readonly value: unknown }): JSX.Element {
  const parts = splitNotes(formatWithUnits(value, { indent: 2 }));
  return (
    <pre tabIndex={0}>
      {parts.map((part, at) =>
        at % 2 === 0 ? (
          part
        ) : (
          <span key={at} class="muted config-unit">
            {part}
          </span>
        ),
      )}
    </pre>
  );
}

/** One of a document's versions, which are listed newest first, with its difference from the previous one. */
export function VersionChanges({
  versions,
  at,
}: {
  readonly versions: readonly DocumentVersion[];
  readonly at: number;
}): JSX.Element {
  const version = versions[at] as DocumentVersion;
  return (
    <>
      <Written version={version} />
      {version.value === undefined && <b class="status-text status-offline"> deleted</b>}
      {at === versions.length - 1 && <span class="muted"> · oldest recorded version</span>}
      {version.reason && (
        <p>
          <bdi>{version.reason}</bdi>
        </p>
      )}
      <Changes before={versions[at + 1]?.value} after={version.value} />
    </>
  );
}

/** The version, time and author of a write. */
export function Written({
  version: { version, atMs, by },
}: {
  readonly version: DocumentVersion;
}): JSX.Element {
  return (
    <span class="muted">
      {version}
      {atMs !== undefined && ` · ${formatInstant(atMs / 1_000)}`}
      {by !== undefined && (
        <>
          {' '}
          · <bdi>{shownName(by)}</bdi>
        </>
      )}
    </span>
  );
}

export function Changes(values: { readonly before: unknown; readonly after: unknown }): JSX.Element {
  const changes = jsonDiff(values.before, values.after);
  return (
    <div class="config-diff">
      {changes.slice(0, CHANGES_MAX).map(({ path, before, after }) => (
        <div key={path}>
          {before !== undefined && (
            <del>
              − {path}: {formatWithUnits(before, { field: path })}
            </del>
          )}
          {after !== undefined && (
            <ins>
              + {path}: {formatWithUnits(after, { field: path })}
            </ins>
          )}
        </div>
      ))}
      {changes.length > CHANGES_MAX && <p class="muted">and {changes.length - CHANGES_MAX} more fields</p>}
    </div>
  );
}
