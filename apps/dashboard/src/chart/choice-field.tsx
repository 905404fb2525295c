import type { JSX } from 'preact';

export interface ChoiceFieldProps<T extends string> {
  readonly title: string;
  readonly value: T;
  readonly choices: readonly (readonly [value: T, title: string])[];
  onChoose(value: T): void;
}

/** A labelled menu. A value from the URL that is not among the choices is added to them. */
export function ChoiceField<T extends string>({
  title,
  value,
  choices,
  onChoose,
}: ChoiceFieldProps<T>): JSX.Element {
  const all = choices.some(([choice]) => choice === value) ? choices : [...choices, [value, value]];
  return (
    <label class="field">
      <span>{title}</span>
      <select value={value} onChange={(event) => onChoose(event.currentTarget.value as T)}>
        {all.map(([choice, text]) => (
          <option key={choice} value={choice}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}
