/** Runs the checks of a target file once. */
import { systemClock } from '@ringwatch/kernel/system';
import { fileTargetsOf, parseTargetFile } from '../discovery/target-file.ts';
import type { Discovery } from '../target.ts';
import { fileChecksOf } from './file-checks.ts';
import { runCheck } from './run-check.ts';

const DEFAULTS = { hostId: 'web-1', intervalMs: 15_000, timeoutMs: 10_000 };

export type Values = Record<string, number>;

export function parseChecks(text: string, path = '/etc/ringwatch/targets.yml'): Promise<Discovery> {
  return parseTargetFile(path, Buffer.from(text), fileTargetsOf(DEFAULTS), fileChecksOf(DEFAULTS));
}

/** Returns the values of an exposition by series. */
export function readValues(text: string): Values {
  const samples = [...text.matchAll(/^(probe_.*) (\S+)$/gm)];
  return Object.fromEntries(samples.map(([, series = '', value]) => [series, Number(value)]));
}

/** @param options the other keys of the check's group. */
export async function checkOnce(url: string, options = {}): Promise<{ values: Values; failure: string }> {
  const { targets, problems } = await parseChecks(JSON.stringify([{ checks: [url], ...options }]));
  const [target] = targets;
  if (target?.check === undefined) throw new Error(problems.join('\n'));
  const { signal } = new AbortController();
  const { exposition, checkFailure = '' } = await runCheck(target, target.check, {
    clock: systemClock,
    signal,
  });
  return { values: readValues(exposition.body.toString()), failure: checkFailure };
}
