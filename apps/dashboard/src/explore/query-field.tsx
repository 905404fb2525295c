import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Editor, EditorOptions } from './promql-editor.ts';

/** A field for a PromQL expression. It is a plain text area until the editor has loaded, or if that fails. */
export function QueryField(props: EditorOptions): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  const area = useRef<HTMLTextAreaElement>(null);
  const latest = useRef(props);
  latest.current = props;
  const [editor, setEditor] = useState<Editor>();
  useEffect(() => {
    let created: Editor | undefined;
    const start = ({ createEditor }: typeof import('./promql-editor.ts')): void => {
      if (host.current === null) return;
      created = createEditor(host.current, {
        ...latest.current,
        onChange: (text) => latest.current.onChange(text),
        onRun: () => latest.current.onRun(),
      });
      if (document.activeElement === area.current) created.focus();
      setEditor(created);
    };
    import('./promql-editor.ts').then(start, () => undefined);
    return () => created?.destroy();
  }, []);
  useLayoutEffect(() => editor?.setText(props.text), [editor, props.text]);
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    props.onRun();
  };
  return (
    <div class="query-field">
      <div ref={host} />
      {editor === undefined && (
        <textarea
          ref={area}
          rows={1}
          spellcheck={false}
          aria-label={props.label}
          placeholder={props.hint}
          value={props.text}
          onInput={(event) => props.onChange(event.currentTarget.value)}
          onKeyDown={onKeyDown}
        />
      )}
    </div>
  );
}
