import type { JSX } from 'preact';
import { ChoiceField } from '../../chart/choice-field.tsx';
import { queryName } from '../run-queries.ts';
import { defaultOperator, DURATION_PATTERN, type AlertDraft } from './alert-draft.ts';

/** The name is the key of the rule's document. */
const NAME_PATTERN = String.raw`[\w.\-]{1,128}`;
const OPERATORS = [
  ['>', 'Above'],
  ['>=', 'At least'],
  ['<', 'Below'],
  ['<=', 'At most'],
  ['==', 'Equal to'],
  ['!=', 'Not equal to'],
  ['', 'Any result'],
] as const;
const SEVERITIES = [
  ['info', 'Info'],
  ['warning', 'Warning'],
  ['critical', 'Critical'],
] as const;

export interface AlertFieldsProps {
  readonly draft: AlertDraft;
  readonly queries: readonly string[];
  readonly onEdit: (fields: Partial<AlertDraft>) => void;
}

export function AlertFields({ draft, queries, onEdit }: AlertFieldsProps): JSX.Element {
  const bind = (field: keyof AlertDraft): { value: string; onInput: (event: Event) => void } => ({
    value: draft[field],
    onInput: (event) => onEdit({ [field]: (event.currentTarget as HTMLInputElement).value }),
  });
  return (
    <>
      <label class="field">
        <span>Name</span>
        <input
          required
          autofocus
          pattern={NAME_PATTERN}
          title="Up to 128 letters, digits, dots, dashes and underscores"
          placeholder="HighLoad"
          {...bind('name')}
        />
      </label>
      {queries.length > 1 && (
        <ChoiceField
          title="Query"
          value={draft.query}
          choices={queries.map((query, i) => [query, `${queryName(i)}: ${query}`])}
          onChoose={(query) => onEdit({ query, operator: defaultOperator(query) })}
        />
      )}
      <div class="alert-condition">
        <ChoiceField
          title="Condition"
          value={draft.operator}
          choices={OPERATORS}
          onChoose={(operator) => onEdit({ operator })}
        />
        {draft.operator !== '' && (
          <label class="field">
            <span>Threshold</span>
            <input type="number" step="any" required {...bind('threshold')} />
          </label>
        )}
        <label class="field">
          <span>For</span>
          <input
            required
            pattern={DURATION_PATTERN}
            title="How long the condition must hold, such as 0s, 5m or 1h30m"
            {...bind('duration')}
          />
        </label>
        <ChoiceField
          title="Severity"
          value={draft.severity}
          choices={SEVERITIES}
          onChoose={(severity) => onEdit({ severity })}
        />
      </div>
      <label class="field">
        <span>Summary</span>
        <input placeholder="{{ $labels.instance }} is at {{ $value }}" {...bind('summary')} />
      </label>
    </>
  );
}
