/** Saves the queries of Explore as a panel. */
import type { Dashboard, Panel } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { ChoiceField } from '../../chart/choice-field.tsx';
import { describeQuery } from '../../chart/query-titles.ts';
import { usePolled } from '../../chart/use-polled.ts';
import { isConflict } from '../../live/retried-write.ts';
import { rangeOfSeconds, secondsOfRange, type ExploreRoute } from '../../route.ts';
import { shownText } from '../../shell/shown-name.ts';
import { DashboardLink } from '../dashboard-link.tsx';
import {
  createDashboard,
  getDashboard,
  listDashboards,
  saveDashboard,
  type SavedDashboard,
} from '../dashboards-api.ts';
import { UNIT_IDS } from '../panel-units.ts';
import { ErrorNote } from '../use-action.tsx';
import { addPanel, NEW_PANEL, withType } from './document-edits.ts';
import { readDraft, storeDraft } from './draft.ts';
import { Form, TextField } from './form.tsx';

const TITLE_LENGTH_MAX = 80;
const NEW = '';
let lastKey = NEW;

function proposeTitle(query: string): string {
  return (describeQuery(query) ?? query).slice(0, TITLE_LENGTH_MAX);
}

interface AddToDashboardProps {
  readonly route: ExploreRoute;
  /** True if the queries return only native histograms. */
  readonly isHeatmap: boolean;
}

export function AddToDashboard({ route, isHeatmap }: AddToDashboardProps): JSX.Element {
  const { value: listing, problem } = usePolled('', listDashboards, undefined);
  const [chosen, setChosen] = useState(lastKey);
  const [name, setName] = useState('');
  const [title, setTitle] = useState(() => proposeTitle(route.queries[0] ?? ''));
  const [outcome, setOutcome] = useState<string>();
  // A retry starts from the same version, because the previous attempt may have added the panel.
  const base = useRef<SavedDashboard>(undefined);
  if (listing === undefined) return <ErrorNote error={problem} />;
  if (!listing.maySave)
    return <p class="dialog-text">Saving a dashboard needs the right configure:dashboards.</p>;
  if (outcome)
    return (
      <p class="dialog-text" role="status">
        {outcome} <DashboardLink to={lastKey}>Open the dashboard</DashboardLink>
      </p>
    );
  const key = listing.dashboards.some((each) => each.key === chosen) ? chosen : NEW;
  const addToSaved = async (panel: Panel): Promise<void> => {
    if (base.current?.key !== key) base.current = await getDashboard(key);
    const { value, version } = base.current;
    try {
      await saveDashboard(key, addPanel(value, panel), version);
    } catch (error) {
      if (isConflict(error)) base.current = undefined;
      throw error;
    }
    storeDraft(key, undefined);
  };
  const add = async (): Promise<void> => {
    const panel = panelOf(route, title, isHeatmap);
    const draft = readDraft(key);
    lastKey = key;
    if (draft?.isChanged) {
      storeDraft(key, { ...draft, value: addPanel(draft.value, panel) });
      return setOutcome('The panel was added to your unsaved changes.');
    }
    const empty: Dashboard = {
      title: name.trim(),
      range: rangeOfSeconds(secondsOfRange(route.range)),
      rows: [],
    };
    if (key === NEW) lastKey = await createDashboard(addPanel(empty, panel));
    else await addToSaved(panel);
    setOutcome('The panel is saved.');
  };
  const choices = listing.dashboards.map((each) => [each.key, shownText(each.title)] as const);
  return (
    <Form submit="Add" titles={{ title: 'Title' }} onSubmit={add}>
      <TextField title="Panel title" value={title} onChange={setTitle} />
      <ChoiceField
        title="Dashboard"
        value={key}
        choices={[[NEW, 'New dashboard'], ...choices]}
        onChoose={setChosen}
      />
      {key === NEW && (
        <TextField title="Title of the new dashboard" required value={name} onChange={setName} />
      )}
    </Form>
  );
}

function panelOf(
  { queries, unit, step, view }: ExploreRoute,
  title: string | undefined,
  isHeatmap: boolean,
): Panel {
  const minStep = step === undefined ? undefined : `${step}s`;
  const panel = {
    ...NEW_PANEL,
    title,
    minStep,
    queries: queries.map((expr) => ({ expr })),
    style: { unit: UNIT_IDS[unit] },
  };
  if (isHeatmap) return withType(panel, 'heatmap');
  return view === 'table' ? withType(panel, 'table') : panel;
}
