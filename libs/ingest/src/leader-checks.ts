/**
 * The admission checks that need a partition's state. A broker without a replica of the partition requests
 * them with the reports, and the leader runs them. The values below are part of the peer protocol.
 */
import type { Schema, Selection } from '@ringwatch/metrics';
import { ReportStatus, type PartitionState } from '@ringwatch/partition';
import type { Outcome } from '@ringwatch/replica';

/** The bits of a request for checks. */
export const LeaderCheck = {
  /** Rejects a report whose schema is new while the schema table is full. */
  schemaCapacity: 1,
  /** Rejects a report of an unknown host, so that the sender can apply the client's quota of new hosts. */
  knownHost: 2,
  /** Skips a report of a deleted host, and counts it as a duplicate. An import must not restore the host. */
  notDeleted: 4,
} as const;

/** The statuses of rejected reports, beyond the range of `ReportStatus`. They never appear in a log. */
export const CheckStatus = { schemasFull: 255, hostUnknown: 254 } as const;

export interface CheckedReplica {
  readonly state: Pick<PartitionState, 'appliedIndex' | 'hosts' | 'schemas' | 'forgotten'>;
  submit(selection: Selection): Promise<Outcome>;
}

/** Submits the reports that pass `checks`, and returns a status for each report of `selection`. */
export async function submitChecked(
  leader: CheckedReplica,
  selection: Selection,
  checks: number,
): Promise<Outcome> {
  const rejected = selection.records.map((at) => statusOf(leader.state, selection, at, checks));
  const records = selection.records.filter((_, i) => rejected[i] === undefined);
  if (records.length === rejected.length) return leader.submit(selection);
  const { index, statuses } =
    records.length === 0
      ? { index: leader.state.appliedIndex, statuses: [] }
      : await leader.submit({ ...selection, records });
  let next = 0;
  return { index, statuses: Uint8Array.from(rejected, (status) => status ?? (statuses[next++] as number)) };
}

function statusOf(
  state: CheckedReplica['state'],
  { block, schemas }: Selection,
  at: number,
  checks: number,
): number | undefined {
  if (checks & LeaderCheck.notDeleted && state.forgotten.has(block.hostIdAt(at)))
    return ReportStatus.duplicate;
  if (checks & LeaderCheck.knownHost && state.hosts.get(block.hostIdAt(at)) === undefined)
    return CheckStatus.hostUnknown;
  if (checks & LeaderCheck.schemaCapacity && !state.schemas.hasRoomFor(schemas[block.schemaAt(at)] as Schema))
    return CheckStatus.schemasFull;
  return undefined;
}
