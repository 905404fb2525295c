/** The parts of the editor's forms. */
import type { Panel } from '@ringwatch/dashboards';
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { FieldTitles } from '../../format/form-words.ts';
import { ErrorNote, useAction } from '../use-action.tsx';
import './editing.css';

export interface FormProps {
  /** The text of the submit button. */
  readonly submit: string;
  /** The titles of the form's fields, for its errors. */
  readonly titles?: FieldTitles;
  readonly children: ComponentChildren;
  /** The form shows an error that this function throws. */
  onSubmit(): Promise<void> | void;
}

export function Form({ submit, titles, children, onSubmit }: FormProps): JSX.Element {
  const action = useAction();
  return (
    <form class="dialog-fields board-form" onSubmit={action.handler(onSubmit)}>
      {children}
      <div class="form-buttons form-footer">
        <ErrorNote error={action.error} titles={titles} />
        <button type="submit" class="button primary" disabled={action.isBusy}>
          {submit}
        </button>
      </div>
    </form>
  );
}

export interface PanelFieldsProps {
  readonly panel: Panel;
  onChange(fields: Partial<Panel>): void;
}

interface FieldProps<T> {
  readonly title: string;
  readonly value: T | undefined;
  onChange(value: T): void;
}

interface TextProps extends FieldProps<string> {
  readonly placeholder?: string;
  readonly required?: boolean;
  readonly autofocus?: boolean;
  /** Makes the field a text area. */
  readonly rows?: number;
}

export function TextField({ title, value = '', onChange, ...rest }: TextProps): JSX.Element {
  const onInput = ({ currentTarget }: { currentTarget: { value: string } }): void =>
    onChange(currentTarget.value);
  return (
    <label class="field">
      <span>{title}</span>
      {rest.rows ? (
        <textarea {...rest} spellcheck={false} value={value} onInput={onInput} />
      ) : (
        <input {...rest} value={value} onInput={onInput} />
      )}
    </label>
  );
}

export function TagsField({
  value = [],
  onChange,
}: Omit<FieldProps<string[] | undefined>, 'title'>): JSX.Element {
  const [text, setText] = useState(value.join(', '));
  const change = (next: string): void => {
    const tags = new Set(next.split(',').map((tag) => tag.trim()));
    tags.delete('');
    setText(next);
    onChange(tags.size > 0 ? [...tags] : undefined);
  };
  return <TextField title="Tags, separated by commas" value={text} onChange={change} />;
}

/** A flag that is off is undefined, so that the document omits it. */
export function FlagField({ title, value = false, onChange }: FieldProps<boolean | undefined>): JSX.Element {
  return (
    <label class="flag-field">
      <input
        type="checkbox"
        checked={value}
        onChange={(event) => onChange(event.currentTarget.checked || undefined)}
      />
      {title}
    </label>
  );
}

interface ListProps<T> {
  /** The name of one item, such as "query". */
  readonly noun: string;
  readonly items: readonly T[] | undefined;
  readonly fresh: T;
  children(item: T, change: (fields: Partial<T>) => void, index: number): ComponentChildren;
  onChange(items: T[]): void;
}

export function ListField<T extends object>({
  noun,
  items = [],
  fresh,
  children,
  onChange,
}: ListProps<T>): JSX.Element {
  return (
    <>
      {items.map((item, index) => (
        <div
          key={index}
          class="form-line form-item"
          role="group"
          aria-label={`Settings of ${noun} ${index + 1}`}
        >
          {children(item, (fields) => onChange(items.with(index, { ...item, ...fields })), index)}
          <button
            type="button"
            class="button"
            aria-label={`Remove ${noun} ${index + 1}`}
            onClick={() => onChange(items.toSpliced(index, 1))}
          >
            Remove
          </button>
        </div>
      ))}
      <div>
        <button type="button" class="button" onClick={() => onChange([...items, fresh])}>
          Add {noun}
        </button>
      </div>
    </>
  );
}
