/** The reason why a check has failed. */
import { Fault } from '@ringwatch/kernel';
import { describeError } from '../http-client.ts';

/** It is a fault, so that the HTTP client passes it on. */
export class CheckFailure extends Fault {
  /** @param summary becomes a label value, so it must be short, stable and free of the server's text. */
  constructor(
    readonly summary: string,
    readonly explanation: string,
  ) {
    super('unavailable', `${summary}: ${explanation}`, { reason: 'scrape_failed' });
  }
}

const SUMMARIES: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection closed',
  EPIPE: 'connection closed',
  ETIMEDOUT: 'timeout',
  EHOSTUNREACH: 'host unreachable',
  ENETUNREACH: 'network unreachable',
  ENOTFOUND: 'name not found',
  EAI_AGAIN: 'DNS lookup failed',
};

/** @param fallback the summary of an error without a known code. */
export function toCheckFailure(error: unknown, fallback: string): CheckFailure {
  if (error instanceof CheckFailure) return error;
  if (error instanceof Fault) return new CheckFailure(fallback, error.detail);
  // A name with several addresses has an error for each. A refusal is the most specific of them.
  const errors = (error instanceof AggregateError ? error.errors : [error]) as NodeJS.ErrnoException[];
  const codes = errors.map(({ code = '' }) => code);
  const code = codes.includes('ECONNREFUSED') ? 'ECONNREFUSED' : (codes[0] ?? '');
  // The message of an OpenSSL error has addresses and source files, and its reason has only the cause.
  const { reason = describeError(error) } = error as { reason?: string };
  return new CheckFailure(SUMMARIES[code] ?? fallback, reason);
}
