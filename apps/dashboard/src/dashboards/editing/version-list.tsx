/** The saved versions of a dashboard. Restoring one saves it as a new version, so it can be undone too. */
import type { Dashboard, Panel } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { usePolled } from '../../chart/use-polled.ts';
import { Changes } from '../../configuration/document-history.tsx';
import { formatInstant } from '../../format/instant.ts';
import { shownText } from '../../shell/shown-name.ts';
import { getVersions, saveDashboard } from '../dashboards-api.ts';
import { ErrorNote, useAction } from '../use-action.tsx';
import '../../configuration/configuration.css';

const NAMED_MAX = 4;

export function VersionList({ id, onRestore }: { readonly id: string; onRestore(): void }): JSX.Element {
  const {
    value: versions = [],
    problem,
    loading,
  } = usePolled(id, (signal) => getVersions(id, signal), undefined);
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
          return (
            <li key={version}>
              <details>
                <summary>
                  <b>{atMs ? formatInstant(atMs / 1_000) : version}</b>{' '}
                  <span class="muted">{shownText(author ?? '')}</span>
                  <div>{value ? describeChange(before, value) : 'Deleted.'}</div>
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

function panelsOf({ rows }: Dashboard): Panel[] {
  return rows.flatMap(({ panels }) => panels);
}

function describeChange(before: Dashboard | undefined, after: Dashboard): string {
  const panels = panelsOf(after);
  if (before === undefined) return `${panels.length} ${panels.length === 1 ? 'panel' : 'panels'}.`;
  const old = panelsOf(before);
  const contentOf = (panel: Panel): string => JSON.stringify({ ...panel, x: 0, y: 0, w: 0, h: 0 });
  const contents = new Set(old.map(contentOf));
  const isIn = (others: Panel[], { title }: Panel): boolean => others.some((other) => other.title === title);
  const sentences = [
    listPanels(
      'Added',
      panels.filter((panel) => !isIn(old, panel)),
    ),
    listPanels(
      'Changed',
      panels.filter((panel) => isIn(old, panel) && !contents.has(contentOf(panel))),
    ),
    listPanels(
      'Removed',
      old.filter((panel) => !isIn(panels, panel)),
    ),
  ];
  return sentences.join('') || 'Changed the layout or the settings.';
}

function listPanels(verb: string, panels: readonly Panel[]): string {
  if (panels.length === 0) return '';
  if (panels.length > NAMED_MAX) return `${verb} ${panels.length} panels. `;
  return `${verb} ${panels.map(({ title }) => (title ? `“${shownText(title)}”` : 'a panel')).join(', ')}. `;
}
