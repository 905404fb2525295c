/** Runs a check once, within its timeout. */
import type { FetchOptions } from '../fetch-exposition.ts';
import type { Exposition } from '../parse-response.ts';
import type { Check, Target } from '../target.ts';
import { CheckFailure, toCheckFailure } from './check-failure.ts';
import { checkHttp } from './check-http.ts';
import { Observation } from './observation.ts';
import { openConnection } from './open-connection.ts';
import { formatProbeMetrics } from './probe-metrics.ts';

/** A failed check has metrics too. `checkFailure` is its cause and an explanation. */
export async function runCheck(
  target: Target,
  check: Check,
  { clock, signal }: Pick<FetchOptions, 'clock' | 'signal'>,
): Promise<{ exposition: Exposition; checkFailure?: string }> {
  signal.throwIfAborted();
  const url = new URL(target.url);
  const isHttp = url.protocol.startsWith('http');
  const observation = new Observation();
  const end = new AbortController();
  const abort = (): void => end.abort();
  const startMs = clock.monotonicMs();
  const cancelTimer = clock.after(target.timeoutMs, abort);
  signal.addEventListener('abort', abort);
  const run = { caFile: check.caFile, observation, clock, signal: end.signal };
  let failure: CheckFailure | undefined;
  try {
    if (isHttp) await checkHttp(target, check, run);
    else await openConnection(url, run);
  } catch (error) {
    failure = end.signal.aborted ? timeoutOf(target, isHttp) : toCheckFailure(error, 'connection failed');
  }
  const durationMs = clock.monotonicMs() - startMs;
  cancelTimer();
  signal.removeEventListener('abort', abort);
  abort();
  const exposition = formatProbeMetrics({ isHttp, observation, durationMs, cause: failure?.summary });
  return { exposition, ...(failure && { checkFailure: failure.detail }) };
}

function timeoutOf({ timeoutMs }: Target, isHttp: boolean): CheckFailure {
  const awaited = isHttp ? 'complete response' : 'connection';
  const remedy = 'check the server, or raise the label __scrape_timeout__';
  return new CheckFailure('timeout', `no ${awaited} within ${timeoutMs} ms; ${remedy}`);
}
