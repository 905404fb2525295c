import type { JSX } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import './checked-field.css';

export interface CheckedFieldProps {
  readonly title: string;
  readonly text: string;
  /** Why the text is not accepted. The field shows it, and blocks its form. */
  readonly refusal: string | undefined;
  readonly placeholder?: string | undefined;
  readonly required?: boolean;
  /** The id of a `datalist`. */
  readonly list?: string;
  onChange(text: string): void;
}

/** A text field that explains a refusal. A field of the type `number` would drop the letters of `600MiB`. */
export function CheckedField({ title, text, refusal, onChange, ...rest }: CheckedFieldProps): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const refusalId = useId();
  useLayoutEffect(() => input.current?.setCustomValidity(refusal ?? ''), [refusal]);
  return (
    <>
      <label class="field">
        <span>{title}</span>
        <input
          {...rest}
          ref={input}
          type="text"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          aria-invalid={refusal !== undefined}
          aria-describedby={refusal && refusalId}
          value={text}
          onInput={({ currentTarget }) => onChange(currentTarget.value)}
        />
      </label>
      {refusal !== undefined && (
        <p id={refusalId} class="field-refusal" role="status">
          {refusal}
        </p>
      )}
    </>
  );
}
