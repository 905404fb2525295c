/** What the probes of Redis and Consul share. */

export const ATTEMPT_MS = 1_500;
const QUOTE_CHARS_MAX = 200;

export interface Attempt {
  readonly isTransient: boolean;
  /** Undefined after a success. */
  readonly refusal: string | undefined;
}

export const ACCEPTED: Attempt = { isTransient: false, refusal: undefined };
export const permanent = (refusal: string): Attempt => ({ isTransient: false, refusal });
export const transient = (refusal: string): Attempt => ({ isTransient: true, refusal });

/** An error of the network may pass. An error of TLS needs other settings. */
export function failedConnection({ code = 'ETIMEDOUT', message }: NodeJS.ErrnoException): Attempt {
  const isNetworkError = /^E(AI_AGAIN|[A-Z]+)$/.test(code) && code !== 'EPROTO';
  return { isTransient: isNetworkError, refusal: `does not respond (${message})` };
}

export function credentialsOf({ username, password }: URL): string[] {
  return [...(username === '' ? [] : [decodeURIComponent(username)]), decodeURIComponent(password)];
}

/** The first line of a server's message, shortened. */
export function firstLine(text: string): string {
  return (text.split(/[\r\n]/, 1)[0] ?? '')
    .replace(/\p{Cc}/gu, '') // A foreign server's control characters must not reach the terminal.
    .slice(0, QUOTE_CHARS_MAX)
    .trim();
}
