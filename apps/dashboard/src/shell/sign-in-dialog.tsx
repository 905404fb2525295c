import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { usePolled } from '../chart/use-polled.ts';
import { ErrorNote, useAction } from '../dashboards/use-action.tsx';
import { reconnect } from '../live/live-state.ts';
import { getViewer, isSignedOut, signIn } from '../live/rest.ts';
import { viewer } from '../live/viewer.ts';
import { discardUnsavedInput } from './unsaved-input.ts';

/** The session may also be renewed in another tab. */
const POLL_MS = 2_000;

/** Renews a session above the page, so that an open form keeps its input. */
export function SignInDialog(): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const [formerName] = useState(viewer.peek().client?.name);
  const [signIns, setSignIns] = useState(0);
  const { value: current } = usePolled(String(signIns), getViewer, POLL_MS);
  const show = (): void => dialog.current?.showModal();
  const token = useRef<HTMLInputElement>(null);
  const action = useAction();
  const submit = action.handler(async () => {
    await signIn(token.current?.value.trim() ?? '');
    setSignIns(signIns + 1);
  });
  useLayoutEffect(show, []);
  useEffect(() => {
    if (current === undefined) return;
    // Another user may have another scope, and must not see what the page has loaded.
    if (current.client?.name !== formerName) {
      discardUnsavedInput();
      return location.reload();
    }
    viewer.value = current;
    isSignedOut.value = false;
    reconnect();
  }, [current]);
  return (
    <dialog ref={dialog} class="sign-in-dialog" aria-label="Sign in again" onClose={show}>
      <form class="card sign-in" onSubmit={submit}>
        <h1>Sign in again</h1>
        <p>Your session has ended. Your form keeps its input.</p>
        <label class="field">
          Token
          <input ref={token} type="password" required autoFocus autocomplete="current-password" />
        </label>
        <ErrorNote error={action.error} />
        <button type="submit" class="button primary" disabled={action.isBusy}>
          Sign in
        </button>
        <a href={location.href} target="_blank">
          Use another way to sign in, in a new tab
        </a>
      </form>
    </dialog>
  );
}
