import type { JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { CheckedField } from '../../format/checked-field.tsx';
import { readPanelValue, writePanelValue } from '../panel-units.ts';

export interface NumberFieldProps {
  readonly title: string;
  /** Undefined for an empty field. */
  readonly value: number | undefined;
  /** The id of the panel's unit. The value may be typed with it, such as `600MiB`. */
  readonly unit?: string | undefined;
  /** Accepts only the whole numbers from 0 to this one. */
  readonly countMax?: number;
  onChange(value: number | undefined): void;
}

export function NumberField({ title, value, unit, countMax, onChange }: NumberFieldProps): JSX.Element {
  const written = value === undefined ? '' : writePanelValue(value, unit);
  const [text, setText] = useState(written);
  const read = (typed: string): { readonly value?: number; readonly refusal?: string } => {
    if (typed.trim() === '') return {};
    const result = readPanelValue(typed, unit);
    if (result.kind === 'refused') return { refusal: result.reason };
    const isCount = Number.isInteger(result.value) && result.value >= 0 && result.value <= (countMax ?? 0);
    if (countMax === undefined || isCount) return { value: result.value };
    return { refusal: `"${typed}" is not a whole number from 0 to ${countMax}.` };
  };
  // Writing the value back while the user types would turn "0.0" into "0".
  useLayoutEffect(() => setText((typed) => (read(typed).value === value ? typed : written)), [value, unit]);
  const change = (typed: string): void => {
    setText(typed);
    const result = read(typed);
    if (result.refusal === undefined) onChange(result.value);
  };
  return <CheckedField title={title} text={text} refusal={read(text).refusal} onChange={change} />;
}
