/** The fields that the forms of a new and of a stored rule share. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ChoiceField } from '../chart/choice-field.tsx';
import { ListField, TextField } from '../dashboards/editing/form.tsx';
import { QueryField } from '../explore/query-field.tsx';
import { CheckedField } from '../format/checked-field.tsx';
import { inferUnit } from '../format/query-unit.ts';
import { exampleOf } from '../format/typed-value.ts';
import { refuseDuration, type AlertDraft, type Pair } from './alert-draft.ts';
import { valueTemplate } from './automatic-summary.ts';
import { CurrentValue } from './current-value.tsx';
import { readThreshold } from './threshold.ts';
import './alert-form.css';

const OPERATORS = [
  ['>', 'Above'],
  ['>=', 'At least'],
  ['<', 'Below'],
  ['<=', 'At most'],
  ['==', 'Equal to'],
  ['!=', 'Not equal to'],
  ['', 'Any result'],
] as const;
/** A longer stored query starts folded. */
const OPEN_QUERY_LENGTH_MAX = 240;
const SEVERITIES = [
  ['info', 'Info'],
  ['warning', 'Warning'],
  ['critical', 'Critical'],
] as const;

export const FIELD_TITLES = {
  name: 'Name',
  expression: 'Query',
  summary: 'Summary',
  labels: 'Labels',
  annotations: 'Annotations',
};

export interface AlertFieldsProps {
  readonly draft: AlertDraft;
  readonly onEdit: (fields: Partial<AlertDraft>) => void;
}

export function RuleQueryField({ draft, onEdit }: AlertFieldsProps): JSX.Element {
  const [isFolded, setFolded] = useState(draft.query.length > OPEN_QUERY_LENGTH_MAX);
  // The unit of the previous query applies only while the new query has none.
  const change = (query: string): void => onEdit({ query, ...(inferUnit(query) && { unit: undefined }) });
  return (
    <div class="field">
      <span aria-hidden="true">Query</span>
      {isFolded ? (
        <div class="folded-query">
          <code>{draft.query}</code>
          <button type="button" class="button" onClick={() => setFolded(false)}>
            Edit query
          </button>
        </div>
      ) : (
        <QueryField
          label="Query"
          hint="PromQL, such as load1"
          text={draft.query}
          onChange={change}
          onRun={() => undefined}
        />
      )}
    </div>
  );
}

export function ConditionFields({ draft, onEdit }: AlertFieldsProps): JSX.Element {
  const { operator, duration, choice } = draft;
  const threshold = readThreshold(draft);
  return (
    <>
      <div class="alert-condition">
        <ChoiceField
          title="Condition"
          value={operator}
          choices={OPERATORS.filter(([sign]) => sign !== '' || choice === undefined)}
          onChoose={(next) => onEdit({ operator: next })}
        />
        {operator !== '' && (
          <CheckedField
            title="Threshold"
            required
            placeholder={`e.g. ${threshold.unit ? exampleOf(threshold.unit) : '5, 90%, 2GiB'}`}
            text={draft.threshold}
            refusal={threshold.refusal}
            onChange={(text) => onEdit({ threshold: text })}
          />
        )}
        <CheckedField
          title="For"
          required
          text={duration}
          refusal={refuseDuration(duration)}
          onChange={(text) => onEdit({ duration: text })}
        />
        <ChoiceField
          title="Severity"
          value={draft.severity}
          choices={draft.severity === '' ? [['', 'None'], ...SEVERITIES] : SEVERITIES}
          onChoose={(severity) => onEdit({ severity })}
        />
      </div>
      {operator !== '' && <CurrentValue draft={draft} threshold={threshold} />}
    </>
  );
}

/** @param isAutomatic whether an empty summary is replaced by the host, the value and the threshold. */
export function SummaryField({
  draft,
  onEdit,
  isAutomatic = true,
}: AlertFieldsProps & { readonly isAutomatic?: boolean }): JSX.Element {
  const example = `{{ $labels.instance }} is at ${valueTemplate(readThreshold(draft))}`;
  return (
    <TextField
      title="Summary"
      placeholder={isAutomatic ? `Automatic, or a text such as ${example}` : example}
      value={draft.summary}
      onChange={(summary) => onEdit({ summary })}
    />
  );
}

export function LabelFields({
  draft: { labels = [], annotations = [] },
  onEdit,
  hasAnnotations = true,
}: AlertFieldsProps & { readonly hasAnnotations?: boolean }): JSX.Element {
  return (
    <details>
      <summary>
        {hasAnnotations ? 'Labels and annotations' : 'Labels'}{' '}
        <span class="muted">{labels.length + annotations.length || ''}</span>
      </summary>
      <div class="dialog-fields board-form">
        <PairList noun="label" example="team" pairs={labels} onChange={(next) => onEdit({ labels: next })} />
        {hasAnnotations && (
          <PairList
            noun="annotation"
            example="runbook_url"
            pairs={annotations}
            onChange={(next) => onEdit({ annotations: next })}
          />
        )}
      </div>
    </details>
  );
}

interface PairListProps {
  readonly noun: string;
  readonly example: string;
  readonly pairs: readonly Pair[];
  readonly onChange: (pairs: Pair[]) => void;
}

function PairList({ noun, example, pairs, onChange }: PairListProps): JSX.Element {
  return (
    <ListField noun={noun} items={pairs} fresh={{ name: '', value: '' }} onChange={onChange}>
      {({ name, value }, change, index) => (
        <>
          <CheckedField
            title="Key"
            required
            placeholder={example}
            text={name}
            refusal={
              name !== '' && pairs.findIndex((pair) => pair.name === name) < index
                ? `Another ${noun} has the key "${name}". Remove one of them.`
                : undefined
            }
            onChange={(text) => change({ name: text })}
          />
          <TextField
            title="Value"
            rows={noun === 'label' ? 1 : 3}
            value={value}
            onChange={(text) => change({ value: text })}
          />
        </>
      )}
    </ListField>
  );
}
