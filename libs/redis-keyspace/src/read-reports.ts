/**
 * Reads several reports of a host in one step, which costs client and server much less than a command each.
 *
 * 1. A value of another kind costs its own place only.
 *
 * Tested by libs/redis-keyspace/src/redis-keyspace.contract.spec.ts.
 */
import { assert } from '@ringwatch/kernel';
import type { Script, ScriptCall } from './script.ts';
import { REPORTS_PER_CALL_MAX } from './write-reports.ts';

// KEYS: report …
export const READ_REPORTS: Script = {
  name: 'ringwatchReadReports',
  lua: `
local found = {}
for i = 1, #KEYS do
  local report = redis.pcall('HMGET', KEYS[i], 'data', 'codec')
  found[i] = report.err or report
end
return found
`,
};

/** What is under a key; undefined: nothing. */
export type FoundReport = { readonly data: Buffer; readonly codec: string } | Error | undefined;

/** Keys and arguments of a {@link READ_REPORTS} call. @param reports keys of reports of one host. */
export function readReportsCall(reports: readonly string[]): ScriptCall {
  assert(reports.length <= REPORTS_PER_CALL_MAX, `reports in one call: ${reports.length}`);
  return { keys: reports, args: [] };
}

/** The reply to a {@link READ_REPORTS} call, read as bytes, in the order of the keys. */
export function readReadReports(reply: unknown): readonly FoundReport[] {
  return (reply as readonly (Buffer | readonly (Buffer | null)[])[]).map((found) => {
    if (Buffer.isBuffer(found)) return new Error(found.toString());
    const [data, codec] = found;
    return data && codec ? { data, codec: codec.toString() } : undefined;
  });
}
