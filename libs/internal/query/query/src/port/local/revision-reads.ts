/** The read `revisions`, which validates cached results without reading any report. */
import { createHash } from 'node:crypto';
import { HostScope } from '@ringwatch/access';
import { xxh32 } from '@ringwatch/hash-ring';
import { hasReports } from '@ringwatch/partition';
import {
  HistoryCheck,
  REVISION_SECONDS,
  type History,
  type Missing,
  type ReplicaReader,
} from '@ringwatch/replica';
import { ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import { expiredUntil, type TimeRange } from '../../model/expiry.ts';
import { REVISION_WINDOWS_MAX, type RevisionsBatch, type RevisionsRequest } from '../revision-batch.ts';
import { generationOf, storeStamp } from './cache-stamps.ts';
import type { LocalRead } from './local-read.ts';

const HOSTS_PER_STEP = 128;
const WINDOWS_PER_STEP = 8_192;

export async function* readRevisions(
  request: RevisionsRequest,
  read: LocalRead,
): AsyncGenerator<RevisionsBatch> {
  const revisions = new Float64Array(Math.min(request.windows, REVISION_WINDOWS_MAX));
  const partitions = await Promise.all(
    read.replicas.map(async (replica) => {
      const generation = generationOf(replica);
      // Each partition's revisions only increase, so their sum changes whenever one of them does.
      for (let i = 0; i < revisions.length; i++) {
        const start = (request.firstWindow + i) * REVISION_SECONDS;
        (revisions[i] as number) += replica.revisions.revisionOf(start, start + REVISION_SECONDS);
        if (i % WINDOWS_PER_STEP === 0) await read.pause();
      }
      return { generation, ...(await describeHosts(replica, request, read)) };
    }),
  );
  const bases = partitions.map(({ generation, base }) => [generation, base]);
  yield {
    base: createHash('sha256').update(JSON.stringify(bases)).digest('base64'),
    revisions,
    expiredUntil: Math.max(-Infinity, ...partitions.map((partition) => partition.expiredUntil)),
    expiryEdges: [...new Set(partitions.flatMap(({ edges }) => edges))],
    gaps: [...read.gaps, ...partitions.flatMap(({ gaps }) => gaps)],
    stalenessMs: 0,
  };
}

async function describeHosts(
  replica: ReplicaReader,
  { scope: patterns, hostIds, addsSampleHosts, firstWindow, windows }: RevisionsRequest,
  { expiryOf, pause }: LocalRead,
): Promise<{ base: unknown; expiredUntil: number; edges: number[]; gaps: Missing[] }> {
  const { state, targets, refused, nowMs } = replica;
  const scope = patterns === undefined ? HostScope.ALL : new HostScope(patterns);
  const hosts = hostIds?.flatMap((hostId) => state.hosts.get(hostId) ?? []) ?? [];
  const addsHosts = hostIds === undefined || addsSampleHosts === true;
  // An old host can join this set while a deletion keeps the set's size, so the base covers the ids.
  let addedIds = 0;
  for (const host of addsHosts ? state.hosts.activeSince(firstWindow * REVISION_SECONDS * 1_000) : []) {
    if ((hostIds !== undefined && host.samples === undefined) || !scope.has(host.hostId)) continue;
    hosts.push(host);
    if (hostIds !== undefined || !hasReports(host)) addedIds += xxh32(host.hostId);
  }
  const stores = new Map<History['target'], readonly [History, hostId: string]>();
  // A new host or a change of labels raises `lastChange`. Without those, a deletion lowers `count`.
  let [count, lastChange, until] = [0, 0, -Infinity];
  const retentionsMs = new Set([ROLLUP_RETENTION_MS]);
  let rewrites = 0;
  let oldestSumMs = 0;
  let rollupsSince = 0;
  for (const [i, host] of hosts.entries()) {
    if (i % HOSTS_PER_STEP === 0) await pause();
    if (!scope.has(host.hostId)) continue;
    count++;
    lastChange = Math.max(lastChange, state.labelledIndexOf(host));
    rewrites += host.past.rewrites;
    const expiry = expiryOf(replica, host, nowMs);
    until = Math.max(until, expiredUntil(expiry));
    rollupsSince = expiry[0].rollupsSince ?? 0;
    for (const { retentionMs } of expiry) retentionsMs.add(retentionMs);
    oldestSumMs += host.samples?.firstMs ?? 0;
    for (const history of targets.historiesOf(host.hostId))
      if (!stores.has(history.target)) stores.set(history.target, [history, host.hostId]);
  }
  const range = { start: firstWindow * REVISION_SECONDS, end: (firstWindow + windows) * REVISION_SECONDS };
  const marks = Array.from(stores.values(), ([history]) => storeStamp(history));
  const checks = Array.from(stores.values(), (store) => checkStore(replica, ...store, range));
  // An import of rollups bypasses the log, except for the samples that extend the span of their hosts.
  const rollups = range.start < until ? [replica.rollups.merges, oldestSumMs] : [];
  if (range.start < rollupsSince) rollups.push(rollupsSince);
  const ofHosts = [count, lastChange, rewrites, addedIds];
  return {
    base: [ofHosts, state.routes.since, refused.count, marks, [...retentionsMs], rollups],
    expiredUntil: until,
    edges: Array.from(retentionsMs, (retentionMs) => (nowMs - retentionMs) / 1_000),
    gaps: (await Promise.all(checks)).flat(),
  };
}

/** Returns the gaps that a scan of the range would report for the store as a whole. */
async function checkStore(
  { state }: ReplicaReader,
  history: History,
  hostId: string,
  { start, end }: TimeRange,
): Promise<Missing[]> {
  const check = new HistoryCheck(history, state);
  try {
    // An empty read shows whether a full embedded store has dropped the start of the range.
    if (history.target.scope === 'local') check.add(await history.target.range(hostId, start, start, 0));
    // Cached steps stay correct if the store has lost their data, and a scan makes its own check. A fresh
    // identity would cost two round trips to Redis for each partition, which is more than most queries cost.
    await check.finish(start, end, false);
  } catch (error) {
    check.fail(start, end, error);
  }
  return check.gaps;
}
