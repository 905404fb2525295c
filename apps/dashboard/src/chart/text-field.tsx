import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

export interface DraftProps {
  readonly text: string;
  onCommit(text: string): void;
}

/** Commits on Enter or when it loses the focus. The draft survives the page's refreshes. */
export function TextField(
  props: DraftProps & { readonly title: string; readonly hint: string; readonly list?: string },
): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (input.current) input.current.value = props.text;
  }, [props.text]);
  return (
    <label class="field text-field">
      <span>{props.title}</span>
      <input
        ref={input}
        type="text"
        spellcheck={false}
        list={props.list}
        placeholder={props.hint}
        onChange={(event) => props.onCommit(event.currentTarget.value)}
      />
    </label>
  );
}
