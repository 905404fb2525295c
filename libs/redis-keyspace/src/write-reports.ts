/**
 * Atomically writes reports of one host: the report hashes, the time index and the host's metadata.
 *
 * 1. The first write of a (host, timestamp) wins. A later write is a duplicate if its content is equal and a
 *    conflict otherwise.
 * 2. A report expires at its timestamp plus the raw retention, and a report that has already expired is not
 *    written. The index lists the stored reports and drops expired ones. Reports written under a longer
 *    retention keep that retention.
 * 3. `last_seen` never decreases and `first_seen` never increases. `latest`, `labels` and `schema` change
 *    only for a report that is not older than the stored latest. A rejected report changes none of them.
 * 4. An already stored report is added to the index again, because the index may have been lost.
 * 5. Reports logged before the host's deletion ({@link DELETE_HOST}) are never written, by any client.
 * 6. A transient error, such as a server that currently rejects writes, fails the whole call.
 * 7. A value of the wrong type is detected before any write and is never changed. Under a report key it
 *    rejects that report, under the index key it rejects all of the host's reports, and under the metadata
 *    key it skips the metadata. An invalid stored time (usually milliseconds) is treated as missing.
 *
 * For speed, the script defines no Lua functions (they would be recreated on every call), checks all keys
 * with one EXISTS, and refreshes the metadata's TTL only once per hour.
 *
 * Tested by libs/redis-keyspace/src/redis-keyspace.contract.spec.ts.
 */
import { assert } from '@ringwatch/kernel';
import { seriesFenceArg, seriesFenceCheck } from './delete-series.ts';
import type { Keyspace } from './keyspace.ts';
import { positionArgs, type LogPosition } from './log-position.ts';
import { lifetimeMsOf, type Retention } from './retention.ts';
import type { Script, ScriptCall } from './script.ts';
import { formatSeconds } from './seconds.ts';

/** One report as Redis stores it. */
export interface StoredReport {
  /** Unix seconds, fraction allowed. */
  readonly timestamp: number;
  readonly data: string | Buffer;
  /** Name of the codec that wrote `data`. */
  readonly codec: string;
}

/** The input of one call. */
export interface HostReports {
  readonly hostId: string;
  readonly reports: readonly StoredReport[];
  /** The current time for computing lifetimes, in Unix milliseconds. */
  readonly nowMs: number;
  /**
   * A later time that is not certain. A report between the two times lives for one retention from now, and
   * nothing expires by this time. Default: `nowMs`.
   */
  readonly unconfirmedMs?: number;
  /** Labels of the newest report as JSON. If absent, the stored labels are kept. */
  readonly labels?: string;
  /** Schema hash of the newest report. If absent, the stored hash is kept. */
  readonly schema?: string;
  /** The log position of the reports. Absent for a writer without a log. */
  readonly logged?: LogPosition | undefined;
}

/**
 * The outcome of one report.
 *
 * - `duplicate`, `conflict`: the key already holds equal or different content.
 * - `other-codec`: the key holds a report in another codec, which only a decoder can compare.
 * - `expired`: the report is past its retention, or its host was deleted after it was logged.
 * - `refused`: a key holds a value of the wrong type.
 */
export type WriteReportOutcome = 'written' | 'duplicate' | 'conflict' | 'other-codec' | 'expired' | 'refused';

/** Maximum reports per call, because a script blocks Redis while it runs. */
export const REPORTS_PER_CALL_MAX = 500;

const ARGS_BEFORE_REPORTS = 7;
const ARGS_OF_REPORT = 3;
/**
 * Longer than `zset-max-listpack-value` (64 bytes). Adding and removing it converts a new index to a skip
 * list, which avoids the listpack's parsing of all scores on every insert.
 */
const LONG_MEMBER = '-'.repeat(65);

// KEYS: index, host, report …
// ARGV: retention, now, host ttl, labels, schema, log, index, then (timestamp, codec, data) …,
//       unconfirmed time (optional), masked index
export const WRITE_REPORTS: Script = {
  name: 'ringwatchWriteReports',
  lua: `
-- This script defines no functions, because Lua would recreate them on every call.
local rawMs, nowMs = tonumber(ARGV[1]), tonumber(ARGV[2])
local afterReports = ${ARGS_BEFORE_REPORTS + 1} + (#KEYS - 2) * ${ARGS_OF_REPORT}
local unconfirmedMs = #ARGV > afterReports and tonumber(ARGV[afterReports]) or nowMs
local seen = redis.pcall('HMGET', KEYS[2], 'first_seen', 'last_seen', 'log', 'deleted', 'written',
  'retention_ms', 'retention_until', 'series_fence')
local members = redis.pcall('ZCARD', KEYS[1])
-- WRONGTYPE is handled per key (invariant 7). Any other error fails the call before the first write.
if seen.err and not string.find(seen.err, 'WRONGTYPE') then return seen end
${seriesFenceCheck('seen[8]', 'ARGV[6]')}
local isIndex = type(members) == 'number'
if not isIndex and not string.find(members.err, 'WRONGTYPE') then return members end
local first, last = tonumber(seen[1] or ''), tonumber(seen[2] or '')
if not (first and math.abs(first) < 1e11) then first = nil end
if not (last and math.abs(last) < 1e11) then last = nil end
local isLogged, isSameLog, index = ARGV[6] ~= '', seen[3] == ARGV[6], tonumber(ARGV[7])
local isDeleted = isSameLog and index <= (tonumber(seen[4] or '') or -1)
if isLogged and string.find(seen[3] or '', ARGV[6] .. '+', 1, true) == 1 then isDeleted = true end
-- Usually no report key exists yet, which one EXISTS confirms. A report that is not newer than an earlier
-- report of this call is still looked up, because a call may repeat a timestamp.
local areNew = isIndex and redis.call('EXISTS', KEYS[3], unpack(KEYS, 4)) == 0
local outcomes, named, newest, oldest, latest, ttl = {}, {}, nil, nil, -1, 0
local newestTime, oldestTime, nothing = -1, math.huge, {}
for i = 3, #KEYS do
  local at = ${ARGS_BEFORE_REPORTS + 1} + (i - 3) * ${ARGS_OF_REPORT}
  local timestamp, codec, data = ARGV[at], ARGV[at + 1], ARGV[at + 2]
  local time = tonumber(timestamp)
  local left = math.ceil(time * 1000 + rawMs - math.max(nowMs, math.min(time * 1000, unconfirmedMs)))
  local outcome = -1
  if left <= 0 or isDeleted then
    outcome = -4
  else
    local stored = nothing
    if not areNew or time <= latest then stored = redis.pcall('HMGET', KEYS[i], 'data', 'codec') end
    if stored.err and not string.find(stored.err, 'WRONGTYPE') then return stored end
    if stored.err or not isIndex then
      outcome = -3
    elseif not stored[1] then
      redis.call('HSET', KEYS[i], 'data', data, 'codec', codec)
      redis.call('PEXPIRE', KEYS[i], string.format('%d', left))
      outcome = 1
    elseif stored[2] ~= codec then
      outcome = -2
    elseif stored[1] == data then
      outcome = 0
    end
  end
  if outcome > -3 then
    named[#named + 1], named[#named + 2] = timestamp, KEYS[i]
    if left > ttl then ttl = left end
  end
  if time > latest then latest = time end
  if outcome >= 0 then
    if time >= newestTime then newest, newestTime = at, time end
    if time < oldestTime then oldest, oldestTime = at, time end
  end
  outcomes[i - 2] = outcome
end
if ttl == 0 then return outcomes end
redis.call('ZADD', KEYS[1], unpack(named))
-- Convert a new index from a listpack, which parses all scores on every insert, to a skip list.
if members == 0 then
  redis.call('ZADD', KEYS[1], 0, '${LONG_MEMBER}')
  redis.call('ZREM', KEYS[1], '${LONG_MEMBER}')
end
-- Data that was written under a longer retention keeps that retention.
local keptMs, keptUntil = tonumber(seen[6] or '') or 0, tonumber(seen[7] or '') or 0
if rawMs > keptMs or nowMs >= keptUntil then keptMs, keptUntil = rawMs, 0 end
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', (nowMs - keptMs) / 1000)
if redis.call('PTTL', KEYS[1]) < ttl then redis.call('PEXPIRE', KEYS[1], ttl) end
if seen.err then return outcomes end
local fields = {}
local isNewer = newest and (not last or newestTime >= last)
if isNewer then
  fields = { 'last_seen', ARGV[newest], 'latest_codec', ARGV[newest + 1], 'latest', ARGV[newest + 2] }
  if ARGV[4] ~= '' then fields[#fields + 1], fields[#fields + 2] = 'labels', ARGV[4] end
  if ARGV[5] ~= '' then fields[#fields + 1], fields[#fields + 2] = 'schema', ARGV[5] end
end
if newest and (not first or oldestTime < first) then
  fields[#fields + 1], fields[#fields + 2] = 'first_seen', ARGV[oldest]
end
if isLogged and not isSameLog then
  redis.call('HSET', KEYS[2], 'log', ARGV[6], 'deleted', '', 'written', '')
end
if isLogged and (not isSameLog or index > (tonumber(seen[5] or '') or -1)) then
  fields[#fields + 1], fields[#fields + 2] = 'written', ARGV[7]
end
-- The extra minute avoids rewriting these fields on every call.
if keptMs == rawMs and nowMs + ttl > keptUntil then
  redis.call('HSET', KEYS[2], 'retention_ms', ARGV[1], 'retention_until', nowMs + ttl + 60000)
end
if #fields > 0 then redis.call('HSET', KEYS[2], unpack(fields)) end
-- The metadata's TTL is days long, so it is refreshed only once per hour.
if not last or isNewer and math.floor(last / 3600) < math.floor(newestTime / 3600) then
  if redis.call('PTTL', KEYS[2]) < tonumber(ARGV[3]) then redis.call('PEXPIRE', KEYS[2], ARGV[3]) end
end
return outcomes
`,
};

/**
 * Keys and arguments of a {@link WRITE_REPORTS} call; under a tagged profile all keys share the host's slot.
 */
export function writeReportsCall(keyspace: Keyspace, retention: Retention, write: HostReports): ScriptCall {
  const { hostId, reports, nowMs, unconfirmedMs = nowMs, logged } = write;
  assert(
    reports.length > 0 && reports.length <= REPORTS_PER_CALL_MAX,
    `expected 1 to ${REPORTS_PER_CALL_MAX} reports in one call: ${reports.length}`,
  );
  const keys = [keyspace.reportIndex(hostId), keyspace.host(hostId)];
  const args: (string | Buffer)[] = [
    String(lifetimeMsOf('report', retention)),
    String(Math.floor(nowMs)),
    String(lifetimeMsOf('host', retention)),
    write.labels ?? '',
    write.schema ?? '',
    ...positionArgs(logged),
  ];
  for (const { timestamp, codec, data } of reports) {
    keys.push(keyspace.report(hostId, timestamp));
    args.push(formatSeconds(timestamp), codec, data);
  }
  if (unconfirmedMs > nowMs) args.push(String(Math.floor(unconfirmedMs)));
  args.push(seriesFenceArg(logged));
  return { keys, args };
}

const OUTCOMES: Readonly<Record<number, WriteReportOutcome>> = {
  1: 'written',
  0: 'duplicate',
  [-1]: 'conflict',
  [-2]: 'other-codec',
  [-3]: 'refused',
  [-4]: 'expired',
};

/** The outcome of each report, in the order of the call. */
export function readWriteReports(reply: unknown): readonly WriteReportOutcome[] {
  assert(Array.isArray(reply), 'the writeReports reply must be an array');
  return reply.map((code) => {
    const outcome = OUTCOMES[Number(code)];
    assert(outcome !== undefined, `unexpected writeReports outcome: ${code}`);
    return outcome;
  });
}
