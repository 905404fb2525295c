/**
 * The admission checks that need a partition's state. A broker without a replica of the partition requests
 * them with the reports, and the leader runs them. The values below are part of the peer protocol.
 */
import { Fault } from '@ringwatch/kernel';
import type { Schema, Selection } from '@ringwatch/metrics';
import { ReportStatus, type HostRecord, type PartitionState } from '@ringwatch/partition';
import type { Outcome, ReplicaWriter, SampleOutcome, SampleWrite } from '@ringwatch/replica';
import type { FirstDeltas } from './first-deltas.ts';
import { submitOwnMetadata } from './metadata-owners.ts';

/** The bits of a request for checks. */
export const LeaderCheck = {
  /** Rejects a report whose schema is new while the schema table is full. */
  schemaCapacity: 1,
  /** Rejects a report of an unknown host, so that the sender can apply the client's quota of new hosts. */
  knownHost: 2,
  /** Skips a report of a deleted host, and counts it as a duplicate. An import must not restore the host. */
  notDeleted: 4,
  /** For samples, with `knownHost`: a host that has only results of rules counts as unknown. */
  knownMachine: 8,
  /** Rejects a report that adds series, because the client has used its share of the series budget. */
  knownSeries: 16,
  /** Rejects a report of an unknown host, because the client has used its share of the new hosts. */
  hostQuota: 32,
  /** For samples: omits the metadata that would replace another sender's. */
  ownMetadata: 64,
  /** For samples: refuses a delta whose series and timestamp another sender has written. */
  firstDelta: 128,
} as const;

/** The statuses of rejected reports, beyond the range of `ReportStatus`. They never appear in a log. */
export const CheckStatus = { schemasFull: 255, hostUnknown: 254 } as const;

/** The reason with which `knownHost` returns the samples of a host. Clients never see it. */
export const HOST_UNKNOWN = 'host_unknown';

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

/**
 * Submits the samples and the metadata that pass `checks`. A host without samples is only checked.
 * @param deltas the broker's record, which the check `firstDelta` needs.
 */
export async function submitSamplesChecked(
  leader: Pick<ReplicaWriter, 'state' | 'submitSamples'>,
  write: SampleWrite,
  checks: number,
  deltas?: FirstDeltas,
): Promise<SampleOutcome> {
  const append = (admitted: SampleWrite) => leader.submitSamples(admitted);
  const checksDeltas = deltas !== undefined && (checks & LeaderCheck.firstDelta) !== 0;
  const store = checksDeltas ? (known: SampleWrite) => deltas.submit(known, append) : append;
  const submit = (admitted: SampleWrite) => submitKnownHosts(leader, admitted, checks, store);
  if (write.metadata.length === 0) return submit(write);
  return submitOwnMetadata(leader.state.metadata, write, (checks & LeaderCheck.ownMetadata) !== 0, submit);
}

async function submitKnownHosts(
  leader: Pick<ReplicaWriter, 'state'>,
  write: SampleWrite,
  checks: number,
  submit: (write: SampleWrite) => Promise<SampleOutcome>,
): Promise<SampleOutcome> {
  if (!(checks & LeaderCheck.knownHost)) return submit(write);
  const isKnown = (hostId: string): boolean => {
    const host = leader.state.hosts.get(hostId);
    return checks & LeaderCheck.knownMachine ? isMachine(host) : host !== undefined;
  };
  const fault = new Fault('not_found', 'the host is new', { reason: HOST_UNKNOWN });
  const returned = write.hosts.flatMap(({ hostId, size }) =>
    isKnown(hostId) ? [] : { hostId, count: size, fault },
  );
  const hosts = write.hosts.filter(({ hostId, size }) => size > 0 && isKnown(hostId));
  if (hosts.length + write.metadata.length === 0)
    return { index: leader.state.appliedIndex, accepted: 0, refusals: returned };
  const outcome = await submit({ ...write, hosts });
  return { ...outcome, refusals: [...outcome.refusals, ...returned] };
}

/** Whether a host exists, and has data other than results of rules. */
export function isMachine(host: HostRecord | undefined): boolean {
  return host !== undefined && host.samples?.isDerived !== true;
}

function statusOf(
  state: CheckedReplica['state'],
  { block, schemas }: Selection,
  at: number,
  checks: number,
): number | undefined {
  if (checks & LeaderCheck.notDeleted && state.forgotten.has(block.hostIdAt(at)))
    return ReportStatus.duplicate;
  const schema = schemas[block.schemaAt(at)] as Schema;
  if (checks & LeaderCheck.knownSeries && addsSeries(state, block.hostIdAt(at), schema))
    return CheckStatus.schemasFull;
  if (checks & LeaderCheck.hostQuota && state.hosts.get(block.hostIdAt(at)) === undefined)
    return ReportStatus.hostQuota;
  if (checks & LeaderCheck.knownHost && state.hosts.get(block.hostIdAt(at)) === undefined)
    return CheckStatus.hostUnknown;
  if (checks & LeaderCheck.schemaCapacity && !state.schemas.hasRoomFor(schema))
    return CheckStatus.schemasFull;
  return undefined;
}

function addsSeries(state: CheckedReplica['state'], hostId: string, { hash, keys }: Schema): boolean {
  const columns = state.hosts.get(hostId)?.latestSchema?.keys.length ?? 0;
  return keys.length > columns || state.schemas.get(hash) === undefined;
}
