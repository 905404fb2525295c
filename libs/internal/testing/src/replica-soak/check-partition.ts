/** Compares a replica and its store with the expected state, and reports the first difference. */
import type { PartitionReplica } from '@ringwatch/replica';
import { codeOfReport } from './coded-report.ts';
import type { ExpectedHost, ExpectedPartition } from './expected-partition.ts';
import type { SoakStore } from './soak-store.ts';

/** The query range in seconds, which reaches beyond the retained log. */
const ASKED_SECONDS = 3_600;
const ASKED_MAX = 10_000;

/** Checks that every acknowledged report is in a newly started replica or in its store. */
export async function checkStarted(
  replica: PartitionReplica,
  expected: ExpectedPartition,
  store: SoakStore,
): Promise<string | undefined> {
  const { state } = replica;
  if (state.appliedIndex !== expected.appliedIndex)
    return `the applied index is ${state.appliedIndex}, expected ${expected.appliedIndex}`;
  if (state.firstIndex !== expected.firstIndex)
    return `the log is retained from ${state.firstIndex}, not from ${expected.firstIndex}`;
  if (state.hosts.size !== expected.hosts.size)
    return `${state.hosts.size} hosts are known, not ${expected.hosts.size}`;
  for (const [hostId, host] of expected.hosts) {
    const wrong = checkHost(replica, hostId, expected.trimmed(host), store);
    if (wrong !== undefined) return `${hostId}: ${wrong}`;
  }
  for (const [hostId, host] of [...expected.hosts].slice(-2)) {
    const wrong = await checkAnswer(replica, hostId, host);
    if (wrong !== undefined) return `a query about ${hostId}: ${wrong}`;
  }
  return undefined;
}

function checkHost(
  { state }: PartitionReplica,
  hostId: string,
  { kept, retained, forgotten }: ExpectedHost,
  store: SoakStore,
): string | undefined {
  const locations = state.locationsOf(hostId, Number.NEGATIVE_INFINITY, Infinity, Infinity);
  const unexpected = locations.find(({ timestamp, index }) => retained.get(timestamp)?.index !== index);
  if (unexpected !== undefined) return `the report of ${unexpected.timestamp} should not be retained`;
  if (locations.length !== retained.size)
    return `${locations.length} reports are retained, not ${retained.size}`;
  if (forgotten > Number.NEGATIVE_INFINITY && state.retainedAfter(hostId) !== forgotten)
    return `reports after ${state.retainedAfter(hostId)} are retained, not after ${forgotten}`;
  const stored = store.hosts.get(hostId);
  for (const [timestamp, { code, index }] of kept) {
    const found = stored?.get(timestamp);
    if (found === code || (found === undefined && index >= state.firstIndex)) continue;
    return `the report of ${timestamp}, entry ${index}, is ${found === undefined ? 'lost' : 'different'}`;
  }
  return undefined;
}

/** Checks a client's query for the last hour of a host. */
async function checkAnswer(
  { reader: { query } }: PartitionReplica,
  hostId: string,
  { kept, latestTimestamp }: ExpectedHost,
): Promise<string | undefined> {
  const start = latestTimestamp - ASKED_SECONDS;
  const { reports, missing } = await query.range(hostId, start, Infinity, ASKED_MAX);
  if (missing[0] !== undefined) return missing[0].why;
  const unexpected = reports.find((report) => kept.get(report.timestamp)?.code !== codeOfReport(report));
  if (unexpected !== undefined) return `the report of ${unexpected.timestamp} has the wrong content`;
  let wanted = 0;
  for (const timestamp of kept.keys()) if (timestamp >= start) wanted++;
  return reports.length === wanted ? undefined : `${reports.length} reports instead of ${wanted}`;
}

/** Checks that after a graceful stop the store has exactly the acknowledged reports of the known hosts. */
export function checkStored({ hosts }: ExpectedPartition, store: SoakStore): string | undefined {
  for (const [hostId, reports] of store.hosts) {
    const kept = hosts.get(hostId)?.kept;
    if (kept?.size !== reports.size)
      return `the store has ${reports.size} reports of ${hostId}, not ${kept?.size ?? 0}`;
  }
  for (const [hostId, { kept }] of hosts)
    for (const [timestamp, { code }] of kept)
      if (store.hosts.get(hostId)?.get(timestamp) !== code)
        return `the store lacks the report of ${hostId} at ${timestamp}`;
  return undefined;
}
