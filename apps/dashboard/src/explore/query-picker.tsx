import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { usePages } from '../alerts/use-pages.tsx';
import { shownName } from '../shell/shown-name.ts';
import { findChoices, type QueryChoice } from './query-choices.ts';

/** The list renders this many rows at first, however many choices there are. */
const FIRST_ROWS = 50;

export interface QueryPickerProps {
  readonly choices: readonly QueryChoice[];
  /** The plural that names the choices. */
  readonly noun: string;
  readonly isLoading?: boolean;
  readonly onPick: (query: string) => void;
}

/** A searchable list of queries. Enter picks the first match. */
export function QueryPicker({ choices, noun, isLoading, onPick }: QueryPickerProps): JSX.Element {
  const [find, setFind] = useState('');
  const found = useMemo(() => findChoices(choices, find), [choices, find]);
  const pickFirst = (event: Event): void => {
    event.preventDefault();
    if (found[0] !== undefined) onPick(found[0].query);
  };
  const count = `${found.length.toLocaleString('en')} of ${choices.length.toLocaleString('en')} ${noun}`;
  return (
    <form class="dialog-fields query-picker" role="search" onSubmit={pickFirst}>
      <label class="field">
        <span>Find</span>
        <input
          type="search"
          autofocus
          spellcheck={false}
          value={find}
          onInput={(event) => setFind(event.currentTarget.value)}
        />
      </label>
      <p class="muted" role="status">
        {isLoading ? 'Loading …' : count}
      </p>
      <Choices key={find} choices={found} noun={noun} onPick={onPick} />
    </form>
  );
}

function Choices({ choices, noun, onPick }: QueryPickerProps): JSX.Element {
  const { shown, more } = usePages(choices, FIRST_ROWS, noun);
  return (
    <ul>
      {shown.map(({ name, type, help, query }) => (
        <li key={query}>
          <button type="button" class="query-choice" onClick={() => onPick(query)}>
            <code>{shownName(name)}</code>
            {type && <small class="muted">{type}</small>}
            {help && <span class="muted">{help}</span>}
          </button>
        </li>
      ))}
      {more && <li>{more}</li>}
    </ul>
  );
}
