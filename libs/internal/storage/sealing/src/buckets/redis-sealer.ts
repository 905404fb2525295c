/**
 * Moves the settled windows of Redis into the shared buckets of their hosts. Only the leader does it.
 *
 * 1. A window is removed only after its block is verified and listed, and only if it is unchanged.
 * 2. A host waits while Redis may still have its deleted data, as it may after a failover.
 * 3. A sweep ends by recording the oldest window that it has left. Queries skip Redis before that time.
 */
import { isDeepStrictEqual } from 'node:util';
import { settledUntilMs, toLiveBlock } from '@ringwatch/history-blocks';
import { Fault, wallMsOf } from '@ringwatch/kernel';
import type { SettledWindow, SettledWindows } from '@ringwatch/metrics-store';
import { clusterOf } from '@ringwatch/partition';
import { logNameOf, type FlushMark } from '@ringwatch/replica';
import type { Schemas } from '../embedded-windows.ts';
import { JOB_MAX, planSeal } from '../jobs/sealer.ts';
import type { FolderWriter } from './folder-writer.ts';
import { hasPendingDeletion, type HistorySupply, type PartitionPass } from './history-supply.ts';
import type { PartitionWriter } from './partition-writer.ts';

/** Redis holds windows and hourly rollups. */
type Resolution = 'raw' | 'hourly';

const DAY_SECONDS = 86_400;
const WINDOWS_PER_READ = 6;
/** A sweep that has made no progress is not repeated sooner. */
const REPEAT_MS = 60_000;

/** The hosts that have one packed tier and one bucket. */
interface HostGroup {
  readonly tier: string;
  readonly bucket: string;
  readonly hostIds: string[];
}

interface Sweep {
  readonly pass: PartitionPass;
  readonly tier: string;
  readonly store: SettledWindows;
  readonly folder: FolderWriter;
  /** The tier's progress before the folder's deletions were settled. */
  readonly mark: FlushMark;
}

interface Batch {
  readonly resolution: Resolution;
  readonly windows: SettledWindow[];
  readonly schemas: Schemas;
  bytes: number;
}

/** The result of a sweep, and the condition for the next one. */
interface Outcome {
  readonly end: number;
  /** Changes with the bucket of any host. */
  readonly routing: string;
  readonly appliedIndex: number;
  readonly repeatAtMs: number;
  readonly waitingFrom: number;
}

export class RedisSealer implements HistorySupply {
  readonly #outcomes = new WeakMap<PartitionWriter, Outcome>();

  constructor(private readonly windowsOf: (tier: string) => SettledWindows) {}

  async transfer(pass: PartitionPass): Promise<number> {
    const { writer, replica, context } = pass;
    const { catalogue, routes } = replica.state;
    const { clock } = context.history;
    const end = floorTo(settledUntilMs(wallMsOf(clock)) / 1_000, context.windowSeconds);
    if (writer === undefined || routes.buckets.length === 0 || catalogue.unsealedFrom >= end) return Infinity;
    const last = this.#outcomes.get(writer);
    const routing = [routes.since, ...routes.sealing].join();
    const isRepeat = last?.end === end && last.routing === routing;
    if (isRepeat && (replica.flush.flushed < last.appliedIndex || clock.monotonicMs() < last.repeatAtMs))
      return catalogue.unsealedFrom || last.waitingFrom;
    const before = catalogue.unsealedFrom;
    const { appliedIndex } = replica.state;
    // The age of the oldest window is unknown until a sweep has succeeded.
    const findOldest = (): number => catalogue.unsealedFrom || end - context.windowSeconds;
    pass.onBacklog(findOldest());
    const until = await this.#sweep(pass, writer, end);
    const waitingFrom = findOldest();
    const repeatAtMs = isRepeat && until === before ? clock.monotonicMs() + REPEAT_MS : 0;
    if (until !== undefined)
      this.#outcomes.set(writer, { end, routing, appliedIndex, repeatAtMs, waitingFrom });
    return waitingFrom < end ? waitingFrom : Infinity;
  }

  /** @returns the time before which nothing is left, or undefined if a bucket or a tier has failed. */
  async #sweep(pass: PartitionPass, writer: PartitionWriter, end: number): Promise<number | undefined> {
    await writer.claim.commit({ kind: 'sweep' });
    const reached: (number | undefined)[] = [];
    for (const group of groupHosts(pass))
      reached.push(await pass.attempt(group.bucket, () => this.#sealGroup(pass, writer, group, end)));
    if (!reached.every((time) => time !== undefined)) return undefined;
    const until = Math.min(end, ...reached);
    await writer.claim.commit({ kind: 'swept', until });
    return until;
  }

  async #sealGroup(
    pass: PartitionPass,
    writer: PartitionWriter,
    { tier, bucket, hostIds }: HostGroup,
    end: number,
  ): Promise<number | undefined> {
    const { targets } = pass.replica;
    const { revisions } = pass.replica.reader;
    const flusher = targets.flusherOf(tier);
    const mark = flusher?.mark;
    // The flusher reports an outage of Redis. A full Redis fails its writes, but needs this work most.
    if (mark === undefined || !(await isSameStore(pass, tier, mark))) return undefined;
    let until = revisions.oldestAfter(mark.flushed);
    const store = this.windowsOf(tier);
    const sweep = { pass, tier, store, mark, folder: await writer.open(bucket) };
    await this.#sealHosts(sweep, hostIds, 'hourly', floorTo(end, DAY_SECONDS));
    for (const hostId of await this.#sealHosts(sweep, hostIds, 'raw', end)) {
      const [first = end] = await store.list(hostId, 'raw', end);
      until = Math.min(until, first);
    }
    return (await isSameStore(pass, tier, mark)) ? until : undefined;
  }

  /** Seals one day after another, because a block lies within a day. @returns the hosts that had windows. */
  async #sealHosts(
    sweep: Sweep,
    hostIds: readonly string[],
    resolution: Resolution,
    end: number,
  ): Promise<Set<string>> {
    const days = new Map<number, Map<string, number[]>>();
    const found = new Set<string>();
    for (const hostId of hostIds) {
      for (const start of await sweep.store.list(hostId, resolution, end)) {
        const day = days.get(floorTo(start, DAY_SECONDS)) ?? new Map<string, number[]>();
        day.getOrInsert(hostId, []).push(start);
        days.set(floorTo(start, DAY_SECONDS), day);
        found.add(hostId);
      }
    }
    for (const [, day] of [...days].sort(([a], [b]) => a - b))
      for await (const batch of readBatches(sweep.store, resolution, day)) await this.#seal(sweep, batch);
    return found;
  }

  async #seal(sweep: Sweep, batch: Batch): Promise<void> {
    const { pass, tier, store, folder, mark } = sweep;
    const { context, partition, replica } = pass;
    const { resolution, schemas } = batch;
    if (!(await isSameStore(pass, tier, mark)))
      throw new Fault('unavailable', 'Redis has failed over while its history was read; retrying');
    const windows = batch.windows.filter(({ hostId }) => this.isSealable(sweep, hostId));
    if (windows.length === 0) return;
    const span = planSeal(windows, resolution === 'raw' ? context.windowSeconds : DAY_SECONDS);
    const plan = { ...span, partition, resolution, rank: folder.nextRank() };
    const stored = windows.map(({ hostId, kind, start, values }) => ({ hostId, kind, start, values }));
    const { blocks, corrupt } = await folder.run({ kind: 'seal', plan, windows: stored, schemas });
    if (blocks.length > 0) await folder.commit(partition, { kind: 'add', blocks: blocks.map(toLiveBlock) });
    const listedIndex = replica.state.appliedIndex;
    for (const problem of corrupt.values()) context.onCorrupt(problem);
    await context.history.awaitWrites();
    const flushed = { log: logNameOf(context.clusterId, mark.ends ?? 0), index: mark.flushed };
    await store.remove(
      windows.filter((_, position) => !corrupt.has(position)),
      flushed,
      listedIndex,
    );
  }

  /** Invariant 2. */
  isSealable({ pass, mark }: Sweep, hostId: string): boolean {
    return !hasPendingDeletion(pass.replica.state, mark.flushed, hostId);
  }
}

async function* readBatches(
  store: SettledWindows,
  resolution: Resolution,
  day: ReadonlyMap<string, number[]>,
): AsyncGenerator<Batch> {
  const createBatch = (): Batch => ({ resolution, windows: [], schemas: new Map(), bytes: 0 });
  let batch = createBatch();
  for (const [hostId, starts] of day) {
    while (starts.length > 0) {
      const windows = await store.read(hostId, resolution, starts.splice(0, WINDOWS_PER_READ), batch.schemas);
      batch.windows.push(...windows);
      for (const { length } of windows.flatMap(({ values }) => values)) batch.bytes += length;
      if (batch.bytes < JOB_MAX.bytes && batch.windows.length < JOB_MAX.windows) continue;
      yield batch;
      batch = createBatch();
    }
  }
  if (batch.windows.length > 0) yield batch;
}

/** A host's earlier storage clusters are sealed too. */
function groupHosts({ replica }: PartitionPass): Iterable<HostGroup> {
  const { hosts, routes } = replica.state;
  const groups = new Map<string, HostGroup>();
  for (const { hostId } of hosts.values()) {
    const bucket = routes.bucketOf(hostId);
    if (bucket === undefined) continue;
    for (const tier of routes.historiesOf(hostId).filter((one) => one !== clusterOf(one))) {
      const group = groups.getOrInsertComputed(`${tier} ${bucket}`, () => ({ tier, bucket, hostIds: [] }));
      group.hostIds.push(hostId);
    }
  }
  return groups.values();
}

/** Whether the tier is reachable, and still has everything that it had at `mark`. */
async function isSameStore(
  { replica: { targets } }: PartitionPass,
  tier: string,
  mark: FlushMark,
): Promise<boolean> {
  const identity = await targets
    .targetOf(tier)
    .identity(true)
    .catch(() => undefined);
  const current = targets.flusherOf(tier)?.mark;
  return (
    isDeepStrictEqual(identity, mark.identity) && current !== undefined && current.flushed >= mark.flushed
  );
}

function floorTo(time: number, seconds: number): number {
  return Math.floor(time / seconds) * seconds;
}
