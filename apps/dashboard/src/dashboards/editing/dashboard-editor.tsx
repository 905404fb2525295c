/** A dashboard in edit mode. Changes go to a draft, which only Save sends to the server. */
import './without-eval.ts';
import { repeatFor, type Dashboard, type Panel, type Row } from '@ringwatch/dashboards';
import { checkDashboard } from '@ringwatch/dashboards/schema';
import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { Icon } from '../../chart/chart-actions.tsx';
import { isConflict } from '../../live/retried-write.ts';
import type { DashboardsRoute } from '../../route.ts';
import { DialogButton } from '../../shell/dialog-button.tsx';
import { useBoard } from '../board-state.ts';
import { Board } from '../board.tsx';
import { openDashboard } from '../dashboard-link.tsx';
import { createDashboard, deleteDashboard, getVersions, saveDashboard } from '../dashboards-api.ts';
import { ErrorNote, useAction } from '../use-action.tsx';
import { addPanel, defaultRow, NEW_PANEL, withPanels } from './document-edits.ts';
import { storeDraft, type Draft } from './draft.ts';
import { EditableGrid } from './editable-grid.tsx';
import { FlagField, Form, TextField } from './form.tsx';
import { PanelForm } from './panel-form.tsx';
import { JsonForm, SettingsForm } from './settings-forms.tsx';
import { OtherChanges } from './version-list.tsx';

export interface EditorProps {
  readonly id: string;
  readonly route: DashboardsRoute;
  readonly draft: Draft;
  onChange(draft: Draft): void;
  /** Leaves edit mode, and loads the saved dashboard. */
  onDone(): void;
}

const UNDO_MAX = 100;
const EDIT_ICON = 'M2.5 13.5l.7-3.2 8-8 2.5 2.5-8 8z';

export function DashboardEditor(props: EditorProps): JSX.Element {
  return <Board dashboard={props.draft.value} route={props.route} editor={<Editor {...props} />} />;
}

function Editor({ id, draft, onChange, onDone }: EditorProps): JSX.Element {
  const { value: dashboard, version, isChanged } = draft;
  const [past, setPast] = useState<readonly Draft[]>([]);
  const action = useAction();
  useEffect(() => {
    const warn = (event: Event): void => event.preventDefault();
    if (isChanged) addEventListener('beforeunload', warn);
    return () => removeEventListener('beforeunload', warn);
  }, [isChanged]);
  const change = (value: Dashboard): void => {
    setPast([...past, draft].slice(-UNDO_MAX));
    onChange({ version, value, isChanged: true });
  };
  const undo = (): void => {
    onChange(past.at(-1) ?? draft);
    setPast(past.slice(0, -1));
  };
  const applyThen =
    (close: () => void) =>
    (value: unknown): void => {
      change(checkDashboard(value));
      close();
    };
  const save = async (base: string | null): Promise<void> => {
    if (isChanged) await saveDashboard(id, dashboard, base);
    onDone();
  };
  const overwrite = async (): Promise<void> => {
    const [latest] = await getVersions(id);
    await save(latest?.value ? latest.version : null);
  };
  const leaveFor = (key?: string): void => {
    storeDraft(id, undefined);
    if (key === id) onDone();
    else openDashboard(key);
  };
  const saveCopy = async (): Promise<void> => leaveFor(await createDashboard(dashboard));
  const remove = async (): Promise<void> => {
    await deleteDashboard(id, version);
    leaveFor();
  };
  const discard = (): void => {
    if (!isChanged || confirm('Discard the unsaved changes?')) onDone();
  };
  return (
    <>
      <div class="card toolbar edit-bar">
        <DialogButton title="Add panel">
          {(close) => (
            <PanelForm
              initial={NEW_PANEL}
              rows={dashboard.rows}
              row={defaultRow(dashboard)}
              onApply={(panel, row) => applyThen(close)(addPanel(dashboard, panel, row))}
            />
          )}
        </DialogButton>
        <button
          type="button"
          class="button"
          onClick={() =>
            change({ ...dashboard, rows: [...dashboard.rows, { title: 'New row', panels: [] }] })
          }
        >
          Add row
        </button>
        <DialogButton title="Settings and variables">
          {(close) => <SettingsForm dashboard={dashboard} onApply={applyThen(close)} />}
        </DialogButton>
        <DialogButton title="JSON">
          {(close) => <JsonForm dashboard={dashboard} onApply={applyThen(close)} />}
        </DialogButton>
        <DialogButton title="Delete dashboard">
          {() => (
            <Form submit="Delete" onSubmit={remove}>
              <p>“{dashboard.title}” is deleted for all users, and links to it stop working.</p>
            </Form>
          )}
        </DialogButton>
        <span class="muted" role="status">
          {isChanged ? 'Unsaved changes' : 'Editing'}
        </span>
        <button type="button" class="button" disabled={past.length === 0} onClick={undo}>
          Undo
        </button>
        <button type="button" class="button" onClick={discard}>
          Discard
        </button>
        <button
          type="button"
          class="button primary"
          disabled={action.isBusy}
          onClick={action.handler(() => save(version))}
        >
          Save
        </button>
        {isConflict(action.error) ? (
          <div class="note note-warn" role="alert">
            <span>
              <b>Not saved.</b> The dashboard was changed or deleted while you edited it. If you replace that
              version, it stays in the history.
            </span>
            <OtherChanges id={id} since={version} />
            <button type="button" class="button" onClick={action.handler(saveCopy)}>
              Save mine as a copy
            </button>
            <button type="button" class="button" onClick={action.handler(overwrite)}>
              Replace with mine
            </button>
          </div>
        ) : (
          <ErrorNote error={action.error} />
        )}
      </div>
      {dashboard.rows.map((row, at) => (
        <RowEditor key={at} dashboard={dashboard} row={row} at={at} onChange={change} />
      ))}
    </>
  );
}

interface RowEditorProps {
  readonly dashboard: Dashboard;
  readonly row: Row;
  readonly at: number;
  onChange(dashboard: Dashboard): void;
}

function RowEditor({ dashboard, row, at, onChange }: RowEditorProps): JSX.Element {
  const { rows } = dashboard;
  const board = useBoard();
  const scope = useMemo(
    () => repeatFor(row.repeat, board.scope).copies[0]?.scope ?? board.scope,
    [row.repeat, board],
  );
  const setRows = (next: Row[]): void => onChange({ ...dashboard, rows: next });
  const change = (fields: Partial<Row>): void => setRows(rows.with(at, { ...row, ...fields }));
  const replacePanel = (index: number, panel: Panel, target: number): Dashboard =>
    target === at
      ? withPanels(dashboard, at, row.panels.with(index, panel))
      : addPanel(withPanels(dashboard, at, row.panels.toSpliced(index, 1)), panel, target);
  return (
    <div class="board-row">
      {(rows.length > 1 || row.title !== undefined) && (
        <div class="toolbar" role="group" aria-label={`Row ${at + 1}`}>
          <TextField title="Row title" value={row.title} onChange={(title) => change({ title })} />
          <FlagField
            title="Starts collapsed"
            value={row.collapsed}
            onChange={(collapsed) => change({ collapsed })}
          />
          <button
            type="button"
            class="button"
            disabled={at === 0}
            onClick={() => setRows(rows.toSpliced(at, 1).toSpliced(at - 1, 0, row))}
          >
            Move up
          </button>
          <button type="button" class="button" onClick={() => setRows(rows.toSpliced(at, 1))}>
            Delete row
          </button>
        </div>
      )}
      <EditableGrid panels={row.panels} scope={scope} onChange={(panels) => change({ panels })}>
        {(panel, index, title) => (
          <DialogButton title={`Edit ${title}`} icon={<Icon path={EDIT_ICON} />}>
            {(close) => {
              const apply = (edited: Panel, target: number): void => {
                onChange(checkDashboard(replacePanel(index, edited, target)));
                close();
              };
              return <PanelForm initial={panel} rows={rows} row={at} onApply={apply} />;
            }}
          </DialogButton>
        )}
      </EditableGrid>
    </div>
  );
}
