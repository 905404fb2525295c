/**
 * Has the programs of a test trust its authority, and show its token with every request. It is imported
 * before every process that a guarded test starts, and leaves those of ringwatch alone: they have to do with
 * their flags.
 */
import { getCACertificates, setDefaultCACertificates } from 'node:tls';

/** Name the variables with the token, and with the certificate of the authority. */
export const TEST_TOKEN = 'RINGWATCH_TEST_TOKEN';
export const TEST_AUTHORITY = 'RINGWATCH_TEST_AUTHORITY';

/** Has this process trust the authority, once the variable is set. */
export function trustAuthority(): void {
  const certificate = process.env[TEST_AUTHORITY];
  if (certificate !== undefined) setDefaultCACertificates([...getCACertificates('default'), certificate]);
}

if (!/[/\\](bundle[/\\]|ringwatch\.mjs$)/.test(process.argv[1] ?? '')) {
  const plainFetch = globalThis.fetch;
  globalThis.fetch = (input, init) => {
    const token = process.env[TEST_TOKEN];
    const headers = new Headers(init?.headers);
    if (token !== undefined && !headers.has('authorization')) headers.set('authorization', `Bearer ${token}`);
    return plainFetch(input, { ...init, headers });
  };
  trustAuthority();
}
