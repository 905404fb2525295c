import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';

export interface SnippetProps {
  /** The text's destination, such as a file or a shell. */
  readonly title: string;
  /** Undefined while a field of its form is invalid. */
  readonly text: string | undefined;
}

/** A text to paste elsewhere, with a button that copies it. */
export function Snippet({ title, text }: SnippetProps): JSX.Element {
  const block = useRef<HTMLPreElement>(null);
  const [last, setLast] = useState({ text, status: '' });
  if (text === undefined) return <p class="note note-warn">Correct the marked field to get the entry.</p>;
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      setLast({ text, status: 'Copied' });
    } catch {
      // Browsers offer the clipboard only on HTTPS and localhost.
      getSelection()?.selectAllChildren(block.current as HTMLPreElement);
      setLast({ text, status: 'Selected; press Ctrl-C' });
    }
  };
  return (
    <figure class="snippet">
      <figcaption>
        <span class="snippet-title">{title}</span>
        <span role="status">{last.text === text && last.status}</span>
        <button type="button" class="button" aria-label={`Copy for ${title}`} onClick={() => void copy()}>
          Copy
        </button>
      </figcaption>
      <pre ref={block} tabIndex={0}>
        {text}
      </pre>
    </figure>
  );
}
