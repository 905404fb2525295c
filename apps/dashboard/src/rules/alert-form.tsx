/** The form for a new alerting rule. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { NoReceiversNote } from '../alerts/alert-routing.tsx';
import { ChoiceField } from '../chart/choice-field.tsx';
import { messageOf } from '../dashboards/use-action.tsx';
import { queryName } from '../explore/run-queries.ts';
import { toFormWords } from '../format/form-words.ts';
import { isConflict } from '../live/retried-write.ts';
import { viewer } from '../live/viewer.ts';
import { ALERTS, type ExploreRoute, type TimeSpan } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { ViewLink } from '../shell/view-link.tsx';
import { conditionOf, defaultOperator, withChoice, withQuery, type AlertDraft } from './alert-draft.ts';
import {
  ConditionFields,
  FIELD_TITLES,
  LabelFields,
  RuleQueryField,
  SummaryField,
  type AlertFieldsProps,
} from './alert-fields.tsx';
import { AlertPreview, IncompleteNote, usePreview } from './alert-preview.tsx';
import { createRule } from './alert-rules-api.ts';
import { MeasureFields } from './measure-fields.tsx';
import { ALERT_MEASURES } from './measure-rule.ts';
import { useQuerySubject } from './query-subject.ts';
import { newDocument, ruleFileOf } from './rule-document.ts';
import { ThresholdChart } from './threshold-chart.tsx';
import { readThreshold } from './threshold.ts';

/** The limit of a rule's `name`. Outer spaces are removed. */
const NAME_PATTERN = String.raw`(?=.*\S)\P{Cc}{1,256}`;
const FIRST_CHOICE = withChoice({ measure: ALERT_MEASURES[0], hosts: { kind: 'all' } });

export interface AlertFormProps {
  /** The queries to choose from. Without any, the user chooses a measure or types a query. */
  readonly queries: readonly string[];
  readonly unit?: ExploreRoute['unit'];
  /** The title of the queries' panel. */
  readonly title?: string;
  /** The range of the preview. The form keeps the first value. */
  readonly span: TimeSpan;
  /** Closes the form's dialog. */
  readonly close: () => void;
}

export function AlertForm({ queries, unit, title, span: firstSpan, close }: AlertFormProps): JSX.Element {
  const [span] = useState(firstSpan);
  const [draft, setDraft] = useState(() => newDraft(queries[0], unit));
  const described = useQuerySubject({ ...draft, title });
  const name = draft.name.trim();
  const [phase, setPhase] = useState<'editing' | 'saving' | 'saved'>('editing');
  const [error, setError] = useState<string>();
  const condition = conditionOf(draft);
  const preview = usePreview(condition, span);
  // The viewer's rights do not name the families that `configure` covers.
  const mayCreate = preview.value?.mayCreate ?? viewer.value.rights.includes('configure');
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (condition === undefined || !mayCreate) return;
    setPhase('saving');
    try {
      await createRule(name, newDocument(described, condition));
      setPhase('saved');
    } catch (failure) {
      setError(describeFailure(failure, name));
      setPhase('editing');
    }
  };
  const onEdit = (fields: Partial<AlertDraft>): void => setDraft((last) => ({ ...last, ...fields }));
  const onEditQuery = (fields: Partial<AlertDraft>): void =>
    onEdit({ ...fields, ...withQuery(draft, fields.query ?? '') });
  if (phase === 'saved') return <Saved name={name} close={close} />;
  return (
    <form class="dialog-fields alert-form" onSubmit={(event) => void save(event)}>
      <label class="field">
        <span>Name</span>
        <input
          ref={focus}
          required
          autofocus
          pattern={NAME_PATTERN}
          title="Up to 256 characters, in any language"
          placeholder="HighLoad"
          value={draft.name}
          onInput={({ currentTarget }) => onEdit({ name: currentTarget.value })}
        />
      </label>
      {queries.length === 0 && <SubjectSwitch draft={draft} onEdit={onEdit} />}
      {draft.choice && <MeasureFields draft={draft} choice={draft.choice} onEdit={onEdit} />}
      {queries.length === 0 && !draft.choice && <RuleQueryField draft={draft} onEdit={onEditQuery} />}
      {queries.length > 1 && (
        <ChoiceField
          title="Query"
          value={draft.query}
          choices={queries.map((query, i) => [query, `${queryName(i)}: ${query}`])}
          onChoose={(query) => onEdit(withQuery(draft, query))}
        />
      )}
      {queries.length > 0 && (
        <pre class="rule-expression" tabIndex={0}>
          {condition?.expression ?? draft.query}
        </pre>
      )}
      <ConditionFields draft={draft} onEdit={onEdit} />
      <ThresholdChart draft={draft} span={span} />
      {condition ? (
        <AlertPreview polled={preview} span={span} unit={readThreshold(draft).unit} />
      ) : (
        <IncompleteNote />
      )}
      <SummaryField draft={draft} onEdit={onEdit} />
      <LabelFields draft={draft} onEdit={onEdit} />
      {!mayCreate && (
        <p class="note note-info query-note">
          Saving needs the right <code>configure:alert-rules</code>. An operator can add its YAML with{' '}
          <code>ringwatch rules import</code>.
        </p>
      )}
      {condition && (
        <RuleFile
          name={name}
          text={ruleFileOf(name, newDocument(described, condition))}
          isOpen={!mayCreate}
        />
      )}
      {mayCreate && (
        <div class="form-buttons form-footer">
          {error !== undefined && (
            <p class="note note-error query-note" role="alert">
              <b>Saving failed.</b> {error}
            </p>
          )}
          <button
            type="submit"
            class="button primary"
            disabled={phase === 'saving' || (draft.query.trim() === '' && !draft.choice)}
          >
            Save rule
          </button>
        </div>
      )}
    </form>
  );
}

function newDraft(query: string | undefined, unit: AlertFormProps['unit']): AlertDraft {
  const empty = { name: '', operator: '>', threshold: '', duration: '5m', severity: 'warning', summary: '' };
  if (query === undefined) return { ...empty, ...FIRST_CHOICE };
  return { ...empty, query, operator: defaultOperator(query), unit: unit === 'number' ? undefined : unit };
}

/** Switches between a measure and a typed query. The other side keeps its fields. */
function SubjectSwitch({ draft, onEdit }: AlertFieldsProps): JSX.Element {
  const [other, setOther] = useState<Partial<AlertDraft>>({
    choice: undefined,
    query: '',
    operator: '>',
    threshold: '',
  });
  const { choice, query, operator, threshold } = draft;
  const side = (title: string, isShown: boolean): JSX.Element => {
    const show = (): void => {
      if (isShown) return;
      onEdit(other);
      setOther({ choice, query, operator, threshold });
    };
    return (
      <button type="button" aria-pressed={isShown} onClick={show}>
        {title}
      </button>
    );
  };
  return (
    <div class="segments" role="group" aria-label="Kind of rule">
      {side('Host measure', choice !== undefined)}
      {side('PromQL', choice === undefined)}
    </div>
  );
}

function describeFailure(failure: unknown, name: string): string {
  if (isConflict(failure)) return `A rule named ${name} already exists. Choose another name.`;
  return toFormWords(messageOf(failure), FIELD_TITLES);
}

/** The message takes the focus, because it replaces the form. */
function Saved({ name, close }: { readonly name: string } & Pick<AlertFormProps, 'close'>): JSX.Element {
  return (
    <>
      <p ref={focus} class="dialog-text alert-saved" role="status" tabIndex={-1}>
        The rule <b>{shownName(name)}</b> is saved.{' '}
        <ViewLink to={{ ...ALERTS, find: name }} onFollow={close}>
          Show it in Alerts
        </ViewLink>
      </p>
      <NoReceiversNote />
    </>
  );
}

function focus(element: HTMLElement | null): void {
  element?.focus();
}

interface RuleFileProps {
  readonly name: string;
  readonly text: string;
  readonly isOpen: boolean;
}

function RuleFile({ name, text, isOpen }: RuleFileProps): JSX.Element {
  return (
    <details open={isOpen}>
      <summary>Rule as YAML</summary>
      <pre>{text}</pre>
      <a download={`${name || 'rule'}.yml`} href={`data:application/yaml,${encodeURIComponent(text)}`}>
        Download YAML
      </a>
    </details>
  );
}
