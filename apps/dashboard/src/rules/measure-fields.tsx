/** The fields that choose a measure and its hosts, in place of a query. */
import { compileGlob } from '@ringwatch/kernel';
import { HOST_LABELS, LAST_SCRAPE, REPLICA_LABELS } from '@ringwatch/host-measures';
import type { JSX } from 'preact';
import { useId } from 'preact/hooks';
import { hostOf } from '../alerts/active-alerts.ts';
import { ChoiceField } from '../chart/choice-field.tsx';
import { queryInstant, type Labels } from '../chart/prometheus-api.ts';
import { usePolled } from '../chart/use-polled.ts';
import { CheckedField } from '../format/checked-field.tsx';
import { shownName } from '../shell/shown-name.ts';
import { withChoice, withMeasure, type AlertDraft } from './alert-draft.ts';
import { ALERT_MEASURES, splitNames, type HostChoice, type MeasureChoice } from './measure-rule.ts';

/** A larger fleet gets suggestions from this many machines, and no note about unknown names. */
const MACHINES_MAX = 5_000;
const SUGGESTIONS_MAX = 100;
/** The query repeats the names in up to 16 selectors, and a rule has at most 32,768 characters. */
const QUERY_LENGTH_MAX = 32_000;
const MACHINES = `up{job="ringwatch"} or (${LAST_SCRAPE})`;
const HIDDEN_LABELS = new Set(['__name__', ...HOST_LABELS, ...REPLICA_LABELS]);
const EMPTY_CHOICES: Readonly<Record<HostChoice['kind'], HostChoice>> = {
  all: { kind: 'all' },
  names: { kind: 'names', names: '' },
  label: { kind: 'label', name: '', value: '' },
};
const HOST_KINDS = [
  ['all', 'All hosts'],
  ['names', 'Listed hosts'],
  ['label', 'Hosts with a label'],
] as const;

export interface MeasureFieldsProps {
  readonly draft: AlertDraft;
  readonly choice: MeasureChoice;
  readonly onEdit: (fields: Partial<AlertDraft>) => void;
}

export function MeasureFields({ draft, choice, onEdit }: MeasureFieldsProps): JSX.Element {
  const { measure, hosts } = choice;
  const needsMachines = hosts.kind !== 'all';
  const { value: result } = usePolled(
    String(needsMachines),
    async (signal) => (needsMachines ? queryInstant(MACHINES, undefined, MACHINES_MAX, signal) : undefined),
    undefined,
  );
  const machines = result?.series.map(({ metric }) => metric) ?? [];
  const chooseHosts = (next: HostChoice): void => onEdit(withChoice({ measure, hosts: next }));
  const chooseMeasure = (id: string): void => {
    const next = ALERT_MEASURES.find((each) => each.id === id) ?? measure;
    onEdit(withMeasure(draft, choice, next));
  };
  return (
    <div class="alert-subject">
      <ChoiceField
        title="Measure"
        value={measure.id}
        choices={ALERT_MEASURES.map(({ id, title }) => [id, title])}
        onChoose={chooseMeasure}
      />
      <ChoiceField
        title="Hosts"
        value={hosts.kind}
        choices={HOST_KINDS}
        onChoose={(kind) => chooseHosts(EMPTY_CHOICES[kind])}
      />
      {hosts.kind === 'names' && (
        <HostList
          names={hosts.names}
          known={[...new Set(machines.flatMap((labels) => hostOf(labels) ?? []))]}
          isKnownComplete={result?.truncated === false}
          isTooLong={draft.query.length > QUERY_LENGTH_MAX}
          onChange={(names) => chooseHosts({ kind: 'names', names })}
        />
      )}
      {hosts.kind === 'label' && <LabelChoice hosts={hosts} machines={machines} onChange={chooseHosts} />}
    </div>
  );
}

interface HostListProps {
  readonly names: string;
  readonly known: readonly string[];
  readonly isKnownComplete: boolean;
  readonly isTooLong: boolean;
  readonly onChange: (names: string) => void;
}

function HostList({ names, known, isKnownComplete, isTooLong, onChange }: HostListProps): JSX.Element {
  const listId = useId();
  const listed = splitNames(names);
  const unknown = listed.filter((name) => isKnownComplete && !known.some(compileGlob(name)));
  // A suggestion replaces the whole text, so it starts with the finished names.
  const finished = names.slice(0, names.lastIndexOf(',') + 1);
  const begun = names.slice(finished.length).trim();
  const suggestions = known
    .filter((id) => id.includes(begun) && !listed.includes(id))
    .map((id) => `${finished} ${id}`.trim());
  return (
    <div class="alert-host-list">
      <CheckedField
        title="Hosts, separated by commas"
        required
        placeholder="db-1, web-*"
        list={listId}
        text={names}
        refusal={isTooLong ? 'The list is too long for one rule. Use * or a label.' : undefined}
        onChange={onChange}
      />
      <Suggestions id={listId} texts={suggestions} />
      {unknown.length > 0 && (
        <p class="muted">No current host matches {unknown.map(shownName).join(', ')}.</p>
      )}
    </div>
  );
}

interface LabelChoiceProps {
  readonly hosts: Extract<HostChoice, { kind: 'label' }>;
  readonly machines: readonly Labels[];
  readonly onChange: (hosts: HostChoice) => void;
}

function LabelChoice({ hosts, machines, onChange }: LabelChoiceProps): JSX.Element {
  const namesId = useId();
  const valuesId = useId();
  const pairs = machines.flatMap((labels) => Object.entries(labels));
  return (
    <>
      <CheckedField
        title="Host label"
        required
        placeholder="role"
        list={namesId}
        text={hosts.name}
        refusal={undefined}
        onChange={(name) => onChange({ ...hosts, name: name.trim() })}
      />
      <CheckedField
        title="Label value"
        required
        placeholder="db"
        list={valuesId}
        text={hosts.value}
        refusal={undefined}
        onChange={(value) => onChange({ ...hosts, value })}
      />
      <Suggestions
        id={namesId}
        texts={pairs.map(([name]) => name).filter((name) => !HIDDEN_LABELS.has(name))}
      />
      <Suggestions
        id={valuesId}
        texts={pairs.filter(([name]) => name === hosts.name).map(([, value]) => value)}
      />
    </>
  );
}

function Suggestions({ id, texts }: { readonly id: string; readonly texts: readonly string[] }): JSX.Element {
  return (
    <datalist id={id}>
      {[...new Set(texts)]
        .sort()
        .slice(0, SUGGESTIONS_MAX)
        .map((text) => (
          <option key={text} value={text} />
        ))}
    </datalist>
  );
}
