import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { deleteHost, Problem } from '../live/rest.ts';
import { viewer } from '../live/viewer.ts';
import { FLEET, navigate } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';

/** A button that deletes the host and its reports after a confirmation. It requires the `operate` right. */
export function DeleteHost({ hostId }: { readonly hostId: string }): JSX.Element | null {
  const dialog = useRef<HTMLDialogElement>(null);
  const [state, setState] = useState<'asking' | 'deleting' | Problem>('asking');
  const isOffered = viewer.value.rights.includes('operate');
  const run = async (): Promise<void> => {
    setState('deleting');
    try {
      await deleteHost(hostId, new AbortController().signal);
      navigate(FLEET);
    } catch (error) {
      setState(error instanceof Problem ? error : new Problem(0, 'Not deleted', String(error), undefined));
    }
  };
  if (!isOffered) return null;
  return (
    <>
      <button type="button" class="button" onClick={() => dialog.current?.showModal()}>
        Delete …
      </button>
      <dialog
        ref={dialog}
        class="card"
        aria-labelledby="delete-title"
        onClose={() => setState((before) => (before === 'deleting' ? before : 'asking'))}
      >
        <h2 id="delete-title">Delete this host?</h2>
        <p class="dialog-text">
          <b dir="auto">{shownName(hostId)}</b> and all its data will be deleted. If it sends data again, it
          reappears without its history.
        </p>
        {state instanceof Problem && (
          <p class="note note-error" role="alert">
            <b>{state.title}</b> {state.detail}
          </p>
        )}
        <div class="dialog-buttons">
          <button type="button" class="button" onClick={() => dialog.current?.close()}>
            Keep it
          </button>
          <button
            type="button"
            class="button danger"
            disabled={state === 'deleting'}
            onClick={() => void run()}
          >
            {state === 'deleting' ? 'Deleting …' : 'Delete it'}
          </button>
        </div>
      </dialog>
    </>
  );
}
