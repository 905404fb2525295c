/** The controls of a dashboard's variables. The URL holds the chosen values. */
import {
  ALL,
  dependenciesOf,
  interpolateText,
  OPTIONS_MAX,
  scopeOf,
  type ResolvedVariable,
  type Variable,
} from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ChoiceField } from '../chart/choice-field.tsx';
import { formatTime } from '../format/instant.ts';
import { navigate, type DashboardsRoute } from '../route.ts';
import { shownText } from '../shell/shown-name.ts';
import { useBoard } from './board-state.ts';

/** A longer list gets a search field, and shows only this many matches. */
const LISTED_MAX = 100;

export interface VariableBarProps {
  readonly route: DashboardsRoute;
  readonly variables: readonly ResolvedVariable[];
}

/** On a phone, the fields open from a line with their values, so that the bar can stay in view. */
export function VariableBar({ route, variables }: VariableBarProps): JSX.Element | null {
  const [isOpen, setOpen] = useState(false);
  const chosen = new Map(Object.entries(route.variables));
  const choose = (name: string, values: readonly string[]): void => {
    const affected = withDependents(
      name,
      variables.map(({ variable }) => variable),
    );
    const kept = [...chosen].filter(([other]) => !affected.has(other));
    navigate({
      ...route,
      variables: Object.fromEntries(values.length > 0 ? [...kept, [name, values]] : kept),
    });
  };
  const shown = variables.filter(({ variable }) => !variable.hidden);
  if (shown.length === 0) return null;
  const scope = scopeOf(shown);
  const values = shown.map(({ variable }) => interpolateText(`$${variable.name}`, scope) || 'None');
  return (
    <>
      <button type="button" class="variable-summary" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <span class="muted">Variables</span> {shownText(values.join(' · '))}
      </button>
      <div class="toolbar variable-bar">
        {shown.map((resolved) => {
          const { name, description } = resolved.variable;
          return (
            <div key={name} class="variable" title={description}>
              <VariableField
                {...resolved}
                chosen={chosen.get(name)}
                onChoose={(values) => choose(name, values)}
              />
            </div>
          );
        })}
      </div>
    </>
  );
}

/** The failures and gaps of the variables' queries. */
export function VariableNotes(): JSX.Element {
  const { variables, warnings, outdatedSinceMs } = useBoard();
  const failed = variables.find(({ error }) => error !== undefined);
  return (
    <>
      {failed && (
        <p class="note note-error query-note" role="alert">
          <b>The values of ${failed.variable.name} could not be loaded.</b> {failed.error}
        </p>
      )}
      {outdatedSinceMs !== undefined && (
        <p class="note note-warn query-note" role="status">
          <b>The variables' values are from {formatTime(outdatedSinceMs / 1_000)}.</b> Their refresh failed,
          and is retried.
        </p>
      )}
      {warnings.length > 0 && (
        <p class="note note-warn query-note" role="status">
          <b>The variables may lack values.</b> {warnings[0]}
        </p>
      )}
    </>
  );
}

/** The options of a dependent variable change with `name`, so its chosen value is outdated. */
function withDependents(name: string, variables: readonly Variable[]): Set<string> {
  const names = new Set([name]);
  for (const changed of names) {
    for (const variable of variables)
      if (dependenciesOf(variable).includes(changed)) names.add(variable.name);
  }
  return names;
}

interface FieldProps extends ResolvedVariable {
  /** The values in the URL. They are ahead of `selection` while the variables load. */
  readonly chosen: readonly string[] | undefined;
  onChoose(values: readonly string[]): void;
}

type Choice = readonly [value: string, text: string];

function VariableField(props: FieldProps): JSX.Element {
  const { variable, options, selection, onChoose } = props;
  const title = shownText(variable.label ?? variable.name);
  const selected = selection.isAll ? [ALL] : selection.options.map(({ value }) => value);
  const values = (variable.type === 'list' ? undefined : props.chosen) ?? selected;
  if (variable.type === 'text') {
    return (
      <label class="field">
        <span>{title}</span>
        <input
          key={values[0]}
          defaultValue={values[0]}
          onChange={(event) => onChoose([event.currentTarget.value])}
        />
      </label>
    );
  }
  const texts = new Map<string, string>(variable.all ? [[ALL, 'All']] : []);
  for (const { value, text = value } of [...options, ...selection.options]) texts.set(value, shownText(text));
  if (texts.size === 0) texts.set('', 'None');
  if (variable.multiple || texts.size > LISTED_MAX)
    return <Picker {...props} title={title} choices={[...texts]} values={values} />;
  return (
    <ChoiceField
      title={title}
      value={values[0] ?? ''}
      choices={[...texts]}
      onChoose={(value) => onChoose([value])}
    />
  );
}

interface PickerProps extends FieldProps {
  readonly title: string;
  readonly choices: readonly Choice[];
  readonly values: readonly string[];
}

function Picker({ variable, title, choices, values, isTruncated, onChoose }: PickerProps): JSX.Element {
  const root = useRef<HTMLDivElement>(null);
  const [isOpen, setOpen] = useState(false);
  const [find, setFind] = useState('');
  useEffect(() => {
    const removed = new AbortController();
    const closeOutside = (event: Event): void => {
      if (!root.current?.contains(event.target as Node)) setOpen(false);
    };
    for (const type of ['pointerdown', 'focusin'])
      addEventListener(type, closeOutside, { signal: removed.signal });
    return () => removed.abort();
  }, []);
  const closeOnEscape = ({ key }: KeyboardEvent): void => {
    if (key !== 'Escape') return;
    setOpen(false);
    root.current?.querySelector('button')?.focus();
  };
  const toggle = (value: string): void => {
    const others =
      variable.multiple && value !== ALL ? values.filter((other) => other !== ALL && other !== value) : [];
    onChoose(values.includes(value) ? others : [...others, value]);
  };
  const found = choices.filter(([, text]) => text.toLowerCase().includes(find.toLowerCase()));
  const summary =
    choices
      .filter(([value]) => values.includes(value))
      .map(([, text]) => text)
      .join(' + ') || 'None';
  return (
    <div ref={root} class="field picker" onKeyDown={closeOnEscape}>
      <span aria-hidden="true">{title}</span>
      <button
        type="button"
        class="button"
        aria-label={`${title}: ${summary}`}
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        {summary}
      </button>
      {isOpen && (
        <div class="card picker-list" role="group" aria-label={title}>
          <input
            type="search"
            aria-label="Find a value"
            placeholder="Find"
            value={find}
            onInput={(event) => setFind(event.currentTarget.value)}
          />
          {found.slice(0, LISTED_MAX).map(([value, text]) => (
            <label key={value}>
              <input
                type={variable.multiple ? 'checkbox' : 'radio'}
                name={variable.name}
                checked={values.includes(value)}
                onChange={() => toggle(value)}
              />
              {text}
            </label>
          ))}
          {found.length > LISTED_MAX && <p class="muted">{found.length - LISTED_MAX} more values match.</p>}
          {isTruncated && <p class="muted">Only the first {OPTIONS_MAX} values are offered.</p>}
        </div>
      )}
    </div>
  );
}
