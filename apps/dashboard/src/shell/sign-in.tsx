import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { withoutBase } from '../live/base-path.ts';
import { getOidcSignIn, Problem, signIn } from '../live/rest.ts';
import { viewer } from '../live/viewer.ts';
import { RingMark } from './ring-mark.tsx';

/** The sign-in form, shown instead of the page. */
export function SignIn(): JSX.Element {
  const [isChecking, setChecking] = useState(false);
  const [refusal, setRefusal] = useState<string>();
  const [oidcUrl, setOidcUrl] = useState<string | null>(null);
  const token = useRef<HTMLInputElement>(null);
  const { client, rights } = viewer.value;
  const mayRead = client === null && rights.includes('read');
  useEffect(() => {
    getOidcSignIn().then(
      ({ url, error }) => {
        setOidcUrl(url);
        if (error !== null) setRefusal(error);
      },
      () => undefined, // The token form still works.
    );
  }, []);
  const startOidc = (): void => {
    const path = `${withoutBase(location.pathname)}${location.search}${location.hash}`;
    location.assign(`${oidcUrl}?return=${encodeURIComponent(path)}`);
  };
  const run = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    setChecking(true);
    try {
      await signIn(token.current?.value.trim() ?? '');
      location.reload();
    } catch (error) {
      setRefusal(error instanceof Problem ? error.detail : String(error));
      setChecking(false);
    }
  };
  return (
    <main class="page centred">
      <form class="card sign-in" onSubmit={(event) => void run(event)}>
        <RingMark size={48} />
        <h1>Sign in</h1>
        {oidcUrl !== null && (
          <button type="button" class="button primary" onClick={startOidc}>
            Sign in
          </button>
        )}
        <label class="field">
          Token
          <input ref={token} type="password" required autoFocus autocomplete="current-password" />
        </label>
        {refusal !== undefined && (
          <p class="note note-error" role="alert">
            {refusal}
          </p>
        )}
        <button type="submit" class={oidcUrl === null ? 'button primary' : 'button'} disabled={isChecking}>
          {oidcUrl === null ? 'Sign in' : 'Use token'}
        </button>
        {mayRead && (
          <button type="button" class="button" onClick={() => location.reload()}>
            Continue without signing in
          </button>
        )}
        <p class="muted">
          After <code>ringwatch start</code>, the owner's token is on the server, in{' '}
          <code>secrets/tokens/operator.token</code> of the data folder (by default <code>.ringwatch</code>).
        </p>
        <p class="muted">
          An operator creates further tokens with <code>ringwatch access token NAME --role viewer</code>.
        </p>
      </form>
    </main>
  );
}
