/** Converts the flags of `ringwatch query` to a Prometheus API request. */
import { EXIT, Failure, unixSeconds } from '@ringwatch/operator-client';

export interface QueryFlags {
  readonly time?: string;
  readonly start?: string;
  readonly end?: string;
  readonly step?: string;
  readonly timeout?: string;
}

export interface QueryRequest {
  readonly endpoint: 'query' | 'query_range';
  readonly form: URLSearchParams;
}

const STEPS_DEFAULT = 250;

/** The gateway validates the step and the timeout. @throws {Failure} for an invalid time. */
export function queryRequest(query: string, flags: QueryFlags, nowMs: number): QueryRequest {
  const form = new URLSearchParams({ query });
  if (flags.timeout !== undefined) form.set('timeout', flags.timeout);
  if (flags.start === undefined) {
    if (flags.end !== undefined || flags.step !== undefined)
      throw new Failure('--end and --step describe a range; add --start, such as --start now-1h', EXIT.usage);
    if (flags.time !== undefined) form.set('time', String(unixSeconds(flags.time, nowMs)));
    return { endpoint: 'query', form };
  }
  const [start, end] = [unixSeconds(flags.start, nowMs), unixSeconds(flags.end ?? 'now', nowMs)];
  form.set('start', String(start));
  form.set('end', String(end));
  const step = Math.max(1, Math.ceil((end - start) / STEPS_DEFAULT));
  form.set('step', flags.step ?? String(step));
  return { endpoint: 'query_range', form };
}
