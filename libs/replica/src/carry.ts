/**
 * Logs again what a storage target may lack, so that the log can forget the original entries: an unreachable
 * target then holds up no hosts but its own.
 *
 * 1. Nothing that it may lack is left behind: `carried` moves on when the entries are committed.
 * 2. Reports of hosts that were deleted stay behind; the target is told of the deletions when it can be
 *    reached again: `heard` keeps from where on.
 * 3. Of several copies of a report one is carried on. Raw reports and packed history of a cluster each find
 *    those of the other: they would double each time.
 *
 * Tested by carry.spec.ts, targets.spec.ts and the simulation in libs/testing/src/replica-simulation.
 */
import type { Selection } from '@ringwatch/metrics';
import type { PartitionState } from '@ringwatch/partition';
import type { FlushMark } from './ports.ts';
import { lossOf } from './resumption.ts';
import { countedRecords, type RetainedLog, type TakesHost } from './retained-log.ts';

export interface CarryOptions {
  readonly retained: RetainedLog;
  readonly state: Pick<PartitionState, 'appliedIndex' | 'forgottenUntil' | 'hosts'>;
  readonly takes: TakesHost;
  /** Logs reports whose hosts were there at index `asOf`. */
  readonly log: (selections: readonly Selection[], asOf: number) => Promise<unknown>;
  readonly remember: (mark: FlushMark) => Promise<void>;
}

/** What is known of a target that has not answered yet. */
export const NEVER_REACHED: FlushMark = { identity: { server: '', data: '' }, flushed: 0, believed: 0 };

/** What is a target's own, of several. */
export interface OwnReports extends Pick<CarryOptions, 'takes' | 'log'> {
  /** True while the log keeps much for it that others have. */
  readonly isInTheWay: () => boolean;
}

/** Carries on all that is in the log now. `mark` is what is known of the target. */
export async function carry(mark: FlushMark, options: CarryOptions): Promise<void> {
  const { retained, state, remember } = options;
  const until = state.appliedIndex;
  const logged = new Set<string>();
  let known = mark;
  for (;;) {
    const trimmed = retained.firstIndex - 1;
    const { flushed, believed, carried = 0 } = known;
    const covered = Math.max(believed, carried);
    if (covered >= until) return;
    if (covered < trimmed) {
      // What the log has forgotten the target had, but a failover of it may cost that now; unless it was
      // replaced while a trim was on its way.
      const hasLost = Math.max(flushed, carried) < trimmed;
      const lost = hasLost ? { ...lossOf(state), heard: known.heard ?? flushed } : {};
      known = { ...known, ...lost, believed: trimmed, flushed: Math.max(flushed, trimmed) };
    }
    const last = await carryPart(Math.max(covered, trimmed) + 1, until, logged, options);
    known = { ...known, carried: last };
    await remember(known);
  }
}

/**
 * @param logged the reports of the parts before: invariant 3.
 * @returns index of the last entry whose reports were logged again.
 */
async function carryPart(
  from: number,
  until: number,
  logged: Set<string>,
  options: CarryOptions,
): Promise<number> {
  const { retained, state, takes, log } = options;
  // What comes later has the copies that were just made.
  const entries = (await retained.read(from)).filter(({ index }) => index <= until);
  const isThere = (hostId: string, index: number): boolean =>
    takes(hostId, index) && (state.hosts.get(hostId)?.sinceIndex ?? Infinity) <= index;
  const isFirst = ({ block }: Selection, at: number): boolean => {
    const hostId = block.hostIdAt(at);
    const report = `${state.hosts.get(hostId)?.sinceIndex} ${block.timestampAt(at)} ${hostId}`;
    if (logged.has(report)) return false;
    logged.add(report);
    return true;
  };
  const selections = entries
    .flatMap((entry) => countedRecords(entry, isThere))
    .map((all) => ({ ...all, records: all.records.filter((at) => isFirst(all, at)) }))
    .filter(({ records }) => records.length > 0);
  const last = entries.at(-1)?.index ?? Math.max(until, from - 1);
  if (selections.length > 0) await log(selections, state.appliedIndex);
  return last;
}
