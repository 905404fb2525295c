import type { JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { TopFunction, TopSource } from '@ringwatch/dashboards';
import { MEASURES } from '@ringwatch/host-measures';
import { ChoiceField } from '../chart/choice-field.tsx';
import { TextField, type DraftProps } from '../chart/text-field.tsx';
import { QueryField } from '../explore/query-field.tsx';
import { useMetricNames } from '../fleet/use-metric-names.ts';
import { navigate, type TopRoute } from '../route.ts';
import { FUNCTION_TITLES } from './top-params.ts';

const K_CHOICES = ['5', '10', '20', '50', '100'].map((k) => [k, k] as const);
const SOURCE_CHOICES = [
  ...MEASURES.map(({ id, title }) => [id, title] as const),
  ['metric', 'A metric …'],
  ['expr', 'A PromQL expression …'],
] as const;
const ORDER_CHOICES = [
  ['top', 'Highest'],
  ['bottom', 'Lowest'],
] as const;

export interface TopControlsProps {
  readonly route: TopRoute;
  /** The function in effect, which may be the source's default. */
  readonly reducer: TopFunction;
}

export function TopControls({ route, reducer }: TopControlsProps): JSX.Element {
  const { kind, text } = route.source;
  const change = (next: Partial<TopRoute>): void => navigate({ ...route, ...next });
  const choose = (id: string): void => {
    const source: TopSource =
      id === 'metric' || id === 'expr' ? { kind: id, text: '' } : { kind: 'measure', text: id };
    change({ source, function: undefined });
  };
  const setText = (next: string): void => change({ source: { kind, text: next } });
  return (
    <div class="toolbar top-controls" role="group" aria-label="Ranking options">
      <ChoiceField
        title="Rank by"
        value={kind === 'measure' ? text : kind}
        choices={SOURCE_CHOICES}
        onChoose={choose}
      />
      {kind === 'metric' && <MetricField text={text} onCommit={setText} />}
      <ChoiceField
        title="Function"
        value={reducer}
        choices={Object.entries(FUNCTION_TITLES)}
        onChoose={(name) => change({ function: name as TopFunction })}
      />
      <ChoiceField
        title="Order"
        value={route.order}
        choices={ORDER_CHOICES}
        onChoose={(order) => change({ order })}
      />
      <ChoiceField
        title="Hosts"
        value={String(route.k)}
        choices={K_CHOICES}
        onChoose={(k) => change({ k: Number(k) })}
      />
      <TextField
        title="Host labels"
        hint="role=db, zone=eu-1"
        text={route.labels.join(', ')}
        onCommit={(next) => change({ labels: labelsOf(next) })}
      />
      {kind === 'expr' && <ExpressionField text={text} onCommit={setText} />}
    </div>
  );
}

/** A comma separates two labels only if `name=` follows it, so a value may contain commas. */
function labelsOf(text: string): string[] {
  return text
    .split(/,(?=[^,=]+=|\s*$)/)
    .map((label) => label.trim().replace(/\s*=\s*/, '='))
    .filter(Boolean);
}

function MetricField(props: DraftProps): JSX.Element {
  const names = useMetricNames();
  return (
    <>
      <TextField {...props} title="Metric" hint='name or name{label="value"}' list="top-metrics" />
      <datalist id="top-metrics">
        {names.map(({ name }) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  );
}

function ExpressionField({ text, onCommit }: DraftProps): JSX.Element {
  const [draft, setDraft] = useState(text);
  useLayoutEffect(() => setDraft(text), [text]);
  return (
    <div class="query">
      <QueryField
        text={draft}
        label="Expression"
        hint="An expression that keeps the label instance"
        onChange={setDraft}
        onRun={() => onCommit(draft)}
      />
      <button type="button" class="button primary" onClick={() => onCommit(draft)}>
        Run
      </button>
    </div>
  );
}
