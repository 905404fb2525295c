/** Edits, disables and deletes one rule. Every write fails if the rule has changed since it was loaded. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ChoiceField } from '../chart/choice-field.tsx';
import { lastSeconds } from '../chart/query-steps.ts';
import { usePolled } from '../chart/use-polled.ts';
import { ErrorNote, useAction } from '../dashboards/use-action.tsx';
import { isConflict } from '../live/retried-write.ts';
import { shownName } from '../shell/shown-name.ts';
import { WrappedName } from '../shell/wrapped-name.tsx';
import { conditionOf, type AlertDraft } from './alert-draft.ts';
import { ConditionFields, FIELD_TITLES, LabelFields, RuleQueryField, SummaryField } from './alert-fields.tsx';
import { AlertPreview, IncompleteNote, usePreview } from './alert-preview.tsx';
import { deleteRule, getRule, saveRule, type PreviewedRule, type SavedRule } from './alert-rules-api.ts';
import { MeasureFields } from './measure-fields.tsx';
import { RuleConflict } from './rule-conflict.tsx';
import { asTypedQuery, draftOf, editedDocument, hasSummary, type RuleDocument } from './rule-document.ts';
import { RuleHistory } from './rule-history.tsx';
import { ThresholdChart } from './threshold-chart.tsx';
import { readThreshold } from './threshold.ts';

const PREVIEW_RANGES = Object.entries({ 3_600: 'Last hour', 21_600: 'Last 6 hours', 86_400: 'Last day' });

export interface RuleEditorProps {
  readonly ruleKey: string;
  readonly close: () => void;
}

export function RuleEditor({ ruleKey, close }: RuleEditorProps): JSX.Element {
  const [loads, setLoads] = useState(0);
  const [deleted, setDeleted] = useState<SavedRule>();
  const { value, problem, loading } = usePolled(
    String(loads),
    (signal) => getRule(ruleKey, signal),
    undefined,
  );
  const reload = (): void => {
    setDeleted(undefined);
    setLoads(loads + 1);
  };
  if (deleted) return <Deleted rule={deleted} onRestore={reload} />;
  if (loading) return <p class="dialog-text muted">Loading the rule …</p>;
  if (value === undefined)
    return (
      <div class="dialog-fields">
        <ErrorNote error={problem} />
      </div>
    );
  return <RuleForm loaded={value} close={close} reload={reload} onDelete={setDeleted} />;
}

interface RuleFormProps extends Pick<RuleEditorProps, 'close'> {
  readonly loaded: SavedRule;
  readonly reload: () => void;
  readonly onDelete: (rule: SavedRule) => void;
}

function RuleForm({ loaded, close, reload, onDelete }: RuleFormProps): JSX.Element {
  const [saved, setSaved] = useState(loaded);
  const { key, version, value, origin } = saved;
  const [draft, setDraft] = useState(() => draftOf(key, value));
  const action = useAction();
  const [wroteDraft, setWroteDraft] = useState(false);
  const condition = conditionOf(draft);
  const isRecording = value.record !== undefined;
  const onEdit = (fields: Partial<AlertDraft>): void => setDraft((last) => ({ ...last, ...fields }));
  const save = async (replaced: string | null): Promise<void> => {
    if (condition === undefined) throw new Error('The rule is incomplete. Enter a query and a threshold.');
    setWroteDraft(true);
    await saveRule(key, editedDocument(value, draft, condition), replaced);
    close();
  };
  // It leaves the draft unsaved.
  const toggle = async (): Promise<void> => {
    setWroteDraft(false);
    const toggled = { ...value, disabled: value.disabled ? undefined : true };
    setSaved({ ...saved, value: toggled, version: await saveRule(key, toggled, version) });
  };
  const remove = async (): Promise<void> => {
    setWroteDraft(false);
    await deleteRule(key, version ?? '');
    onDelete(saved);
  };
  const restore = async (earlier: RuleDocument): Promise<void> => {
    setWroteDraft(false);
    // Only the button Enable or Disable changes whether the rule is evaluated.
    await saveRule(key, { ...earlier, disabled: value.disabled }, version);
    reload();
  };
  return (
    <form class="dialog-fields alert-form" onSubmit={action.handler(() => save(version))}>
      <div class="rule-head">
        <h3 class="rule-name">
          <WrappedName name={draft.name} /> {isRecording && <span class="badge">recording</span>}
        </h3>
        {draft.choice && (
          <button type="button" class="quiet" onClick={() => setDraft(asTypedQuery(draft))}>
            Edit as PromQL
          </button>
        )}
      </div>
      <OwnerNote rule={saved} />
      {draft.choice ? (
        <MeasureFields draft={draft} choice={draft.choice} onEdit={onEdit} />
      ) : (
        <RuleQueryField draft={draft} onEdit={onEdit} />
      )}
      {!isRecording && (
        <>
          <ConditionFields draft={draft} onEdit={onEdit} />
          <RulePreview
            draft={draft}
            rule={condition && { ...condition, keepFiringForMs: value.keepFiringForMs }}
          />
          <SummaryField draft={draft} onEdit={onEdit} isAutomatic={hasSummary(value)} />
        </>
      )}
      <LabelFields draft={draft} onEdit={onEdit} hasAnnotations={!isRecording} />
      <RuleHistory rule={saved} onRestore={(earlier) => action.handler(() => restore(earlier))} />
      <div class="form-buttons form-footer rule-buttons">
        {isConflict(action.error) ? (
          <RuleConflict
            base={saved}
            onLoad={reload}
            onReplace={wroteDraft ? (latest) => action.handler(() => save(latest)) : undefined}
          />
        ) : (
          <ErrorNote error={action.error} titles={FIELD_TITLES} />
        )}
        <p class="note note-warn query-note" role="status">
          {value.disabled && (
            <>
              <b>The rule is disabled.</b> It is not evaluated.
            </>
          )}
        </p>
        <button type="button" class="button" onClick={action.handler(toggle)}>
          {value.disabled ? 'Enable' : 'Disable'}
        </button>
        {origin !== 'built-in' && (
          <button type="button" class="button" onClick={action.handler(remove)}>
            {origin === 'stored' ? 'Delete' : 'Reset to built-in'}
          </button>
        )}
        <button type="submit" class="button primary" disabled={action.isBusy}>
          Save rule
        </button>
      </div>
    </form>
  );
}

function OwnerNote({ rule: { value, origin } }: { readonly rule: SavedRule }): JSX.Element | null {
  if (value.file !== undefined)
    return (
      <p class="note note-warn query-note">
        <b>A file owns this rule:</b>{' '}
        <bdi>
          <WrappedName name={value.file} />
        </bdi>
        . Its next import undoes an edit or a deletion, so change the file too. A disabled rule stays
        disabled.
      </p>
    );
  if (origin === 'stored') return null;
  return (
    <p class="note note-info query-note">
      {origin === 'built-in'
        ? 'This rule is built in. An edit stores a copy in its place, which upgrades do not change.'
        : 'This rule replaces a built-in rule, so upgrades do not change it.'}
    </p>
  );
}

interface RulePreviewProps {
  readonly draft: AlertDraft;
  readonly rule: PreviewedRule | undefined;
}

function RulePreview({ draft, rule }: RulePreviewProps): JSX.Element {
  const [span, setSpan] = useState(() => lastSeconds(Number(PREVIEW_RANGES[0]?.[0])));
  const preview = usePreview(rule, span);
  return (
    <>
      <div class="toolbar">
        <ChoiceField
          title="Preview"
          value={String(Math.round(span.end - span.start))}
          choices={PREVIEW_RANGES}
          onChoose={(seconds) => setSpan(lastSeconds(Number(seconds)))}
        />
      </div>
      <ThresholdChart draft={draft} span={span} />
      {rule ? (
        <AlertPreview polled={preview} span={span} unit={readThreshold(draft).unit} />
      ) : (
        <IncompleteNote />
      )}
    </>
  );
}

function Deleted({
  rule,
  onRestore,
}: {
  readonly rule: SavedRule;
  readonly onRestore: () => void;
}): JSX.Element {
  const action = useAction();
  const undo = async (): Promise<void> => {
    await saveRule(rule.key, rule.value, null);
    onRestore();
  };
  return (
    <div class="dialog-fields">
      <p role="status">
        {rule.origin === 'stored' ? 'The rule' : 'The built-in rule'}{' '}
        <b>{shownName(draftOf(rule.key, rule.value).name)}</b>{' '}
        {rule.origin === 'stored' ? 'is deleted.' : 'applies again.'}
      </p>
      <ErrorNote error={action.error} />
      <div class="form-buttons">
        <button ref={focus} type="button" class="button" onClick={action.handler(undo)}>
          Undo
        </button>
      </div>
    </div>
  );
}

/** The button that had the focus is gone. */
function focus(element: HTMLElement | null): void {
  element?.focus();
}
