/**
 * Reads several reports of a host in one call, which is much cheaper for client and server than one command
 * per report. A key of the wrong type yields an error for that report only.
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

/** The result for one key: the report, a Redis error, or undefined if the key does not exist. */
export type FoundReport = { readonly data: Buffer; readonly codec: string } | Error | undefined;

/** Keys and arguments of a {@link READ_REPORTS} call. @param reports keys of reports of one host. */
export function readReportsCall(reports: readonly string[]): ScriptCall {
  assert(reports.length <= REPORTS_PER_CALL_MAX, `too many reports in one call: ${reports.length}`);
  return { keys: reports, args: [] };
}

/** Decodes the binary reply of {@link READ_REPORTS}, in the order of the keys. */
export function readReadReports(reply: unknown): readonly FoundReport[] {
  return (reply as readonly (Buffer | readonly (Buffer | null)[])[]).map((found) => {
    if (Buffer.isBuffer(found)) return new Error(found.toString());
    const [data, codec] = found;
    return data && codec ? { data, codec: codec.toString() } : undefined;
  });
}
