import type { JSX } from 'preact';
import { clearHistory } from '../explore/query-history.ts';
import { signOut } from '../live/rest.ts';

/** Ends the session and reloads, which shows the sign-in form. */
export function SignOut({ name }: { readonly name: string }): JSX.Element {
  const run = (): void => {
    clearHistory(); // The next user of this browser may have another scope.
    signOut().then(
      () => location.reload(),
      () => undefined, // The user can try again.
    );
  };
  return (
    <button type="button" class="button" title={`Signed in as ${name}`} onClick={run}>
      Sign out
    </button>
  );
}
