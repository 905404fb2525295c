/**
 * Builds the rollups that windows lack, before a shorter retention expires them. The replica's own schedules
 * may be behind, and do not look beyond the retention in force.
 */
import { Fault, type Clock } from '@ringwatch/kernel';
import type { HostRecord } from '@ringwatch/partition';
import {
  logNameOf,
  sampleRollupsOf,
  unsummarisedHours,
  windowsOf,
  type FlushMark,
  type HistoryTarget,
} from '@ringwatch/replica';
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';
import type { RetentionReplica } from '../replica-ports.ts';
import { hasPendingDeletion } from '../buckets/history-supply.ts';

export interface FlushedTier {
  readonly replica: RetentionReplica;
  readonly target: HistoryTarget;
  readonly mark: () => FlushMark;
  readonly clusterId: string;
  readonly clock: Clock;
}

/** Unix milliseconds: startMs <= time < endMs. */
export interface RangeMs {
  readonly startMs: number;
  readonly endMs: number;
}

/** @throws {Fault} if the host's windows must keep their retention for now. */
export async function rollUpSamples(tier: FlushedTier, host: HostRecord, range: RangeMs): Promise<void> {
  const {
    replica: { state },
    target,
  } = tier;
  const { hostId } = host;
  const rollups = sampleRollupsOf(target);
  if (rollups === undefined || host.samples === undefined) return;
  const { ends = 0, flushed } = tier.mark();
  const logged = { log: logNameOf(tier.clusterId, ends), index: flushed };
  const isWanted = (): boolean => !hasPendingDeletion(state, flushed, hostId);
  const request = { endMs: range.endMs, retentionMs: target.retentionMs(hostId), logged, isWanted };
  let { startMs } = range;
  while (startMs < range.endMs && isWanted()) startMs = await rollups.build(hostId, { ...request, startMs });
  if (!isWanted()) throw rollupsPending();
}

/** @throws {Fault} if the windows must keep their retention for now. */
export async function rollUpReports(tier: FlushedTier, { startMs, endMs }: RangeMs): Promise<void> {
  const { replica, target, clock } = tier;
  const { state } = replica;
  const { summaries } = target;
  if (summaries === undefined || HOUR_MS % (summaries.windowSeconds * 1_000) !== 0) return;
  const hostIds = (): string[] => Array.from(state.hosts.values(), ({ hostId }) => hostId);
  const isKnown = (hostId: string, index: number): boolean =>
    (state.hosts.get(hostId)?.sinceIndex ?? Infinity) <= index;
  const range = { start: hourStartMs(startMs) / 1_000, end: hourStartMs(endMs) / 1_000 };
  const hours = await unsummarisedHours({ target, summaries, hostIds: hostIds(), ...range, clock });
  for (const hour of await summaries.missingHours(hours)) {
    const { flushed } = tier.mark();
    if (replica.flush.isDeletingSeries || [...state.forgotten.values()].some((index) => index > flushed))
      throw rollupsPending();
    const index = state.appliedIndex;
    // The summaries only need to last until their hour is rolled up.
    const lifetimeMs = clock.nowMs() - hour * 1_000 + HOUR_MS;
    for (const window of await summaries.missing(windowsOf(hour, summaries.windowSeconds)))
      await summaries.make({ window, lifetimeMs, hostIds, index });
    if (!(await summaries.makeHour({ hour, isKnown, lifetimeMs }))) throw rollupsPending();
  }
}

function rollupsPending(): Fault {
  return new Fault(
    'unavailable',
    'a write or a deletion has interrupted the rollups of the expiring history',
  );
}
