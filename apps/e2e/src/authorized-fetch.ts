/**
 * Makes a test's programs trust its CA and send its token with every request. It is preloaded into every
 * process that a guarded test starts, but does not affect ringwatch's own processes, which must rely on their
 * flags.
 */
import { getCACertificates, setDefaultCACertificates } from 'node:tls';

/** The environment variables that hold the token and the CA certificate. */
export const TEST_TOKEN = 'RINGWATCH_TEST_TOKEN';
export const TEST_AUTHORITY = 'RINGWATCH_TEST_AUTHORITY';

/** Makes this process trust the test's CA, if the variable is set. */
export function trustAuthority(): void {
  const certificate = process.env[TEST_AUTHORITY];
  if (certificate !== undefined) setDefaultCACertificates([...getCACertificates('default'), certificate]);
}

if (!/[/\\](bundle[/\\]|ringwatch\.mjs$)/.test(process.argv[1] ?? '')) {
  const plainFetch = globalThis.fetch;
  globalThis.fetch = (input, init) => {
    const token = process.env[TEST_TOKEN];
    const headers = new Headers(init?.headers ?? (input instanceof Request ? input.headers : undefined));
    if (token !== undefined && !headers.has('authorization')) headers.set('authorization', `Bearer ${token}`);
    return plainFetch(input, { ...init, headers });
  };
  trustAuthority();
}
