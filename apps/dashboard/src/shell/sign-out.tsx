import type { JSX } from 'preact';
import { messageOf, useAction } from '../dashboards/use-action.tsx';
import { clearHistory } from '../explore/query-history.ts';
import { signOut } from '../live/rest.ts';

/** Ends the session and reloads, which shows the sign-in form. */
export function SignOut({ name }: { readonly name: string }): JSX.Element {
  const action = useAction();
  const run = action.handler(async () => {
    clearHistory(); // The next user of this browser may have another scope.
    await signOut();
    location.reload();
  });
  return (
    <>
      <button type="button" class="button" title={`Signed in as ${name}`} onClick={run}>
        Sign out
      </button>
      {action.error !== undefined && (
        <p class="note note-error sign-out-error" role="alert">
          <b>Signing out failed, so you are still signed in.</b> {messageOf(action.error)}
        </p>
      )}
    </>
  );
}
