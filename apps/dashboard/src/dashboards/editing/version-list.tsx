/** The saved versions of a dashboard. Restoring one saves it as a new version, so it can be undone too. */
import type { Dashboard } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { usePolled } from '../../chart/use-polled.ts';
import { Changes } from '../../configuration/document-history.tsx';
import { formatInstant } from '../../format/instant.ts';
import { shownText } from '../../shell/shown-name.ts';
import { getVersions, saveDashboard } from '../dashboards-api.ts';
import { ErrorNote, useAction } from '../use-action.tsx';
import { describeChange } from './describe-change.ts';
import '../../configuration/configuration.css';

export function VersionList({ id, onRestore }: { readonly id: string; onRestore(): void }): JSX.Element {
  const {
    value: versions = [],
    problem,
    loading,
  } = usePolled(id, (signal) => getVersions(id, signal), undefined);
  const texts = versions.map(({ value }) => JSON.stringify(value));
  const action = useAction();
  const restore = async (value: Dashboard): Promise<void> => {
    await saveDashboard(id, value, versions[0]?.value ? versions[0].version : null);
    onRestore();
  };
  return (
    <div class="dialog-fields" aria-busy={loading}>
      <ErrorNote error={problem ?? action.error} />
      <ul class="version-list">
        {versions.map(({ version, atMs, author, value }, index) => {
          const before = versions[index + 1]?.value ?? undefined;
          const isRestored = texts.includes(texts[index] ?? '', index + 1);
          return (
            <li key={version}>
              <details>
                <summary>
                  <b>{atMs ? formatInstant(atMs / 1_000) : version}</b>{' '}
                  <span class="muted">{shownText(author ?? '')}</span>
                  <div>
                    {value && isRestored && 'Restored an earlier version. '}
                    {value ? describeChange(before, value) : 'Deleted.'}
                  </div>
                </summary>
                <Changes before={before} after={value ?? undefined} />
              </details>
              {index === 0 && <span class="muted">Current</span>}
              {index > 0 && value && (
                <button type="button" class="button" onClick={action.handler(() => restore(value))}>
                  Restore
                </button>
              )}
            </li>
          );
        })}
      </ul>
    </div>
  );
}

/** Says what others have saved since the version `since`. */
export function OtherChanges({
  id,
  since,
}: {
  readonly id: string;
  readonly since: string;
}): JSX.Element | null {
  const { value: versions = [] } = usePolled(id, (signal) => getVersions(id, signal), undefined);
  const [latest] = versions;
  const base = versions.find(({ version }) => version === since)?.value;
  if (!latest || !base) return null;
  return (
    <p>
      {shownText(latest.author ?? 'The other edit')}:{' '}
      {latest.value ? describeChange(base, latest.value) : 'Deleted it.'}
    </p>
  );
}
