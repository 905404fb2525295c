/** The form that turns a query of Explore into an alerting rule. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Problem } from '../../live/rest.ts';
import { viewer } from '../../live/viewer.ts';
import { ALERTS, type ExploreRoute, type TimeSpan } from '../../route.ts';
import { ViewLink } from '../../shell/view-link.tsx';
import { conditionOf, defaultOperator, ruleFileOf, type AlertDraft } from './alert-draft.ts';
import { AlertFields } from './alert-fields.tsx';
import { AlertPreview, usePreview } from './alert-preview.tsx';
import { createRule } from './alert-rules-api.ts';
import './alert-form.css';

const CONFLICT = 409;

export interface AlertFormProps extends Pick<ExploreRoute, 'queries' | 'unit'> {
  /** The range of the preview. The form keeps the first value. */
  readonly span: TimeSpan;
}

export function AlertForm({ queries, unit, span: firstSpan }: AlertFormProps): JSX.Element {
  const [span] = useState(firstSpan);
  const [draft, setDraft] = useState(() => newDraft(queries[0] ?? ''));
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
      await createRule(draft, condition);
      setPhase('saved');
    } catch (failure) {
      setError(describeFailure(failure, draft.name));
      setPhase('editing');
    }
  };
  if (phase === 'saved') return <Saved name={draft.name} />;
  return (
    <form class="dialog-fields alert-form" onSubmit={(event) => void save(event)}>
      <AlertFields
        draft={draft}
        queries={queries}
        onEdit={(fields) => setDraft((last) => ({ ...last, ...fields }))}
      />
      <pre>{condition?.expression ?? draft.query}</pre>
      {unit === 'percent' && <p class="muted">The values are ratios: the threshold 0.9 is 90 %.</p>}
      {condition ? (
        <AlertPreview polled={preview} span={span} />
      ) : (
        <p class="muted">The preview needs a threshold, and a duration such as 5m.</p>
      )}
      {!mayCreate && (
        <p class="note note-info query-note">
          Saving needs the right <code>configure:alert-rules</code>. An operator can add its YAML with{' '}
          <code>ringwatch rules import</code>.
        </p>
      )}
      {condition && (
        <RuleFile name={draft.name} text={ruleFileOf(draft, condition.expression)} isOpen={!mayCreate} />
      )}
      {error !== undefined && (
        <p class="note note-error query-note" role="alert">
          <b>Saving failed.</b> {error}
        </p>
      )}
      {mayCreate && (
        <button type="submit" class="button primary" disabled={phase === 'saving'}>
          Save rule
        </button>
      )}
    </form>
  );
}

function newDraft(query: string): AlertDraft {
  const operator = defaultOperator(query);
  return { name: '', query, operator, threshold: '', duration: '5m', severity: 'warning', summary: '' };
}

function describeFailure(failure: unknown, name: string): string {
  if (!(failure instanceof Problem)) return String(failure);
  if (failure.status === CONFLICT) return `A rule named ${name} already exists. Choose another name.`;
  return failure.status === 0 ? `${failure.title}.` : failure.detail;
}

/** The message takes the focus, because it replaces the form. */
function Saved({ name }: { readonly name: string }): JSX.Element {
  return (
    <p ref={focus} class="dialog-text alert-saved" role="status" tabIndex={-1}>
      The rule <b>{name}</b> is saved. <ViewLink to={{ ...ALERTS, find: name }}>Show it in Alerts</ViewLink>
    </p>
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
