import type { JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import type { FleetRoute } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { FLEET_METRICS, idOfMetric, offeredNames, type FleetMetric } from './fleet-metrics.ts';
import type { FleetOrder } from './fleet-orders.ts';
import type { FleetHost } from './fleet-store.ts';
import { labelNames } from './group-hosts.ts';
import { defaultThresholds } from './thresholds.ts';
import { useMetricNames } from './use-metric-names.ts';

export interface FleetToolbarProps {
  readonly route: FleetRoute;
  readonly metric: FleetMetric;
  readonly hosts: readonly FleetHost[];
  change(change: Partial<Omit<FleetRoute, 'page'>>, how?: 'replace'): void;
}

const ORDERS: Readonly<Record<string, string>> = {
  name: 'Name',
  value: 'Value',
  status: 'Status',
  age: 'Last report',
  ...Object.fromEntries(FLEET_METRICS.map(({ id, title }) => [id, title])),
};

/**
 * The controls for the fleet's metric, filter, grouping, sorting and view. On a narrow screen, all but the
 * search are folded behind a button.
 */
export function FleetToolbar({ route, metric, hosts, change }: FleetToolbarProps): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <div class={isOpen ? 'toolbar filters' : 'toolbar filters folded'} role="toolbar" aria-label="Fleet view">
      <TextField
        name="find"
        title="Find"
        placeholder="web -role:db cpu>50"
        value={route.find}
        edit={(find, how) => change({ find }, how)}
      />
      <button type="button" class="button unfold" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <span class="muted">{metric.title} ·</span> Options
      </button>
      <ColourBy metric={metric} change={change} />
      {route.view === 'map' && (
        <TextField
          name="thresholds"
          title="Thresholds"
          placeholder={defaultThresholds(metric)}
          value={route.thresholds}
          edit={(thresholds, how) => change({ thresholds }, how)}
        />
      )}
      {route.view === 'map' && <GroupBy route={route} hosts={hosts} change={change} />}
      {route.view === 'map' && (
        <Choice
          title="Sort"
          value={route.sort}
          options={Object.entries(ORDERS)}
          choose={(sort) => change({ sort: sort as FleetOrder })}
        />
      )}
      <div class="segments" role="group" aria-label="View as">
        {(['map', 'table'] as const).map((view) => (
          <button
            key={view}
            type="button"
            aria-pressed={route.view === view}
            onClick={() => change({ view })}
          >
            {view === 'map' ? 'Map' : 'Table'}
          </button>
        ))}
      </div>
    </div>
  );
}

interface TextFieldProps {
  readonly name: string;
  readonly title: string;
  readonly placeholder: string;
  readonly value: string;
  edit(value: string, how: 'replace' | undefined): void;
}

/** A field whose text is in the URL. Typing creates one history entry per edit, not one per letter. */
function TextField({ name, title, placeholder, value, edit }: TextFieldProps): JSX.Element {
  const typing = useRef(false);
  return (
    <label class={`field ${name}`}>
      <span>{title}</span>
      <input
        type="search"
        placeholder={placeholder}
        spellcheck={false}
        value={value}
        onInput={(event) => {
          edit(event.currentTarget.value, typing.current ? 'replace' : undefined);
          typing.current = true;
        }}
        onChange={() => void (typing.current = false)}
        onBlur={() => void (typing.current = false)}
      />
    </label>
  );
}

function ColourBy({ metric, change }: Pick<FleetToolbarProps, 'metric' | 'change'>): JSX.Element {
  const names = offeredNames(useMetricNames());
  const known = FLEET_METRICS.includes(metric) || names.some(({ name }) => name === metric.title);
  const own = known ? names : [{ name: metric.title, hosts: undefined }, ...names];
  return (
    <label class="field">
      <span>Colour by</span>
      <select
        value={metric.id}
        onChange={(event) => change({ metric: event.currentTarget.value, thresholds: '' })}
      >
        <optgroup label="Host overview">
          {FLEET_METRICS.map(({ id, title }) => (
            <option key={id} value={id} selected={id === metric.id}>
              {title}
            </option>
          ))}
        </optgroup>
        {own.length > 0 && (
          <optgroup label="By metric name">
            {own.map(({ name, hosts }) => (
              <option key={name} value={idOfMetric(name)} selected={idOfMetric(name) === metric.id}>
                {hosts === undefined ? shownName(name) : `${shownName(name)} (${hosts})`}
              </option>
            ))}
          </optgroup>
        )}
      </select>
    </label>
  );
}

/** Selects a label to group by, and optionally a second label for subgroups. */
function GroupBy({ route, hosts, change }: Omit<FleetToolbarProps, 'metric'>): JSX.Element | null {
  const names = useMemo(() => labelNames(hosts), [hosts]);
  const [outer = '', inner = ''] = route.groups;
  const offered = [...new Set([...names, ...route.groups])].sort();
  if (offered.length === 0) return null;
  const choices = (but: string): (readonly [string, string])[] => [
    ['', '–'],
    ...offered.filter((name) => name !== but).map((name) => [name, shownName(name)] as const),
  ];
  return (
    <>
      <Choice
        title="Group by"
        value={outer}
        options={choices('')}
        choose={(name) => change({ groups: [name, name === inner ? '' : inner].filter(Boolean) })}
      />
      {outer !== '' && offered.length > 1 && (
        <Choice
          title="then by"
          value={inner}
          options={choices(outer)}
          choose={(name) => change({ groups: [outer, name].filter(Boolean) })}
        />
      )}
    </>
  );
}

interface ChoiceProps {
  readonly title: string;
  readonly value: string;
  readonly options: readonly (readonly [value: string, text: string])[];
  choose(value: string): void;
}

function Choice({ title, value, options, choose }: ChoiceProps): JSX.Element {
  return (
    <label class="field">
      <span>{title}</span>
      <select value={value} onChange={(event) => choose(event.currentTarget.value)}>
        {options.map(([each, text]) => (
          <option key={each} value={each} selected={each === value}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}
