/** Summarises the difference between two versions of a dashboard. */
import type { Dashboard, Panel } from '@ringwatch/dashboards';
import { shownText } from '../../shell/shown-name.ts';

const NAMED_MAX = 4;

function panelsOf({ rows }: Dashboard): Panel[] {
  return rows.flatMap(({ panels }) => panels);
}

export function describeChange(before: Dashboard | undefined, after: Dashboard): string {
  const panels = panelsOf(after);
  if (before === undefined)
    return `Oldest version, with ${panels.length} ${panels.length === 1 ? 'panel' : 'panels'}.`;
  const old = panelsOf(before);
  const contentOf = (panel: Panel): string => JSON.stringify({ ...panel, x: 0, y: 0, w: 0, h: 0 });
  const contents = new Set(old.map(contentOf));
  const isIn = (others: Panel[], { title, type, queries }: Panel): boolean =>
    others.some(
      (other) =>
        other.title === title || (other.type === type && other.queries?.[0]?.expr === queries?.[0]?.expr),
    );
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
  if (JSON.stringify(before.variables) !== JSON.stringify(after.variables))
    sentences.push('Changed the variables.');
  return sentences.join('') || 'Changed the layout or the settings.';
}

function listPanels(verb: string, panels: readonly Panel[]): string {
  if (panels.length === 0) return '';
  if (panels.length > NAMED_MAX) return `${verb} ${panels.length} panels. `;
  return `${verb} ${panels.map(({ title }) => (title ? `“${shownText(title)}”` : 'a panel')).join(', ')}. `;
}
