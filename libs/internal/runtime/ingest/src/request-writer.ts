/**
 * Admits the valid records of one request, submits them to their partitions, and collects their outcomes.
 *
 * Checks that need a partition's state run here if this broker has a replica, and otherwise on the leader.
 * The quota of new hosts belongs to this broker, so a leader returns the reports of unknown hosts. They are
 * charged in request order, and then submitted again.
 *
 * Tested by ingest.spec.ts and leader-checks.spec.ts.
 */
import type { LogPosition } from '@ringwatch/contracts';
import { Fault, SYSTEM_HOST_PREFIX, toFault, UNKNOWN_CLIENT } from '@ringwatch/kernel';
import { selectRecords, type Block, type Schema } from '@ringwatch/metrics';
import { ReportStatus, statusFault } from '@ringwatch/partition';
import { ReportQuota, schemasFullFault } from '@ringwatch/replica';
import { CheckStatus, LeaderCheck } from './leader-checks.ts';
import type { IngestPartitions, IngestState } from './ports.ts';

/** How data has reached the broker. Self-reports and the agent use `grpc`. */
export type WriteProtocol = 'json' | 'grpc' | 'remote_write' | 'otlp' | 'import' | 'rule';

/** A client's restrictions. Each function returns a fault if the report must be rejected. */
export interface HostPolicy {
  /** The name under which the client has its shares of limits, and appears in alerts. */
  readonly sender?: string | undefined;
  /** Default: `grpc`. */
  readonly protocol?: WriteProtocol | undefined;
  /** Only the retention limits the age of the data. */
  readonly isImporting?: boolean | undefined;
  readonly hostFault?: ((hostId: string) => Fault | undefined) | undefined;
  /** Absent if the client may report for all hosts. */
  readonly isInScope?: ((hostId: string) => boolean) | undefined;
  /** Called for a host that its partition does not know. Absent if the client has no quota of new hosts. */
  readonly newHostFault?: ((hostId: string) => Fault | undefined) | undefined;
}

export function senderOf(policy: HostPolicy | undefined): string {
  return policy?.sender ?? UNKNOWN_CLIENT;
}

/** The policy of a whole request, or that of each of its items if it joins the reports of several senders. */
export type Policies = readonly (HostPolicy | undefined)[];

/** Returns the index of the policy that applies to the request's item at `position`. */
export function policyIndexAt(policies: Policies, position: number): number {
  return policies.length === 1 ? 0 : position;
}

/** The records of a request after validation. */
export interface Checked {
  readonly block: Block;
  readonly schemas: readonly (Schema | Fault)[];
  /** Maps a record's index to its index in the request. Undefined if they are equal. */
  readonly positions: readonly number[] | undefined;
  /** The fault of each request item. Faults from partitions are added after submission. */
  readonly outcomes: (Fault | undefined)[];
  /** A request with several policies must have only one partition, of which this broker has a replica. */
  readonly policies: Policies;
}

type Selected = ReturnType<typeof selectRecords> extends Map<number, infer S> ? S : never;

/** Bytes per submission. The smallest log accepts 2 MiB entries, and an entry may batch other requests. */
const SUBMITTED_BYTES_MAX = 1024 * 1024;

export class RequestWriter {
  duplicates = 0;
  late = 0;
  /** The `ReportStatus` of each request item that has no fault. */
  readonly statuses: Uint8Array;
  readonly applied: LogPosition[] = [];
  /** The indexes of the records whose hosts are new and not yet charged to the quota. */
  readonly #uncharged = new Set<number>();
  /** Whether an earlier record went to a leader that may return it as a new host. */
  #mayReturn = false;
  /** The local state of each partition, looked up once per request. */
  readonly #states = new Map<number, IngestState | undefined>();
  /** By the index of the policy. */
  readonly #quotas: readonly ReportQuota[];

  constructor(
    private readonly partitions: IngestPartitions,
    private readonly request: Checked,
  ) {
    this.statuses = new Uint8Array(request.outcomes.length);
    this.#quotas = request.policies.map((one) => new ReportQuota(partitions.seriesBudget, senderOf(one)));
  }

  /** @param recordFault the checks of a record that need no partition state. */
  async write(
    recordFault: (at: number, hostId: Buffer, policy?: HostPolicy) => Fault | undefined,
  ): Promise<void> {
    const { block, policies } = this.request;
    // Only a request with one policy involves the checks of a leader.
    const newHostFault = policies[0]?.newHostFault;
    const checks = LeaderCheck.schemaCapacity | (newHostFault === undefined ? 0 : LeaderCheck.knownHost);
    await this.#submitAll(checks, (at, i) => {
      const hostId = block.hostIdBytesAt(at);
      const policy = policies[this.#policyIndexOf(i)];
      if (this.#rejects(i, undefined) || this.#rejects(i, recordFault(at, hostId, policy))) return undefined;
      const partition = this.partitions.partitionOfBytes(hostId);
      return policy?.newHostFault === undefined || this.#admitsHost(partition, at, i) ? partition : undefined;
    });
    if (this.#uncharged.size === 0) return;
    await this.#submitAll(LeaderCheck.schemaCapacity, (at, i) =>
      !this.#uncharged.has(i) || this.#rejects(i, newHostFault?.(block.hostIdAt(at)))
        ? undefined
        : this.partitions.partitionOfBytes(block.hostIdBytesAt(at)),
    );
  }

  /** Applies the quota of new hosts to record `i`, or defers that until the leaders have responded. */
  #admitsHost(partition: number, at: number, i: number): boolean {
    const { block, policies } = this.request;
    const policy = policies[this.#policyIndexOf(i)];
    const state = this.#stateOf(partition);
    this.#mayReturn ||= state === undefined;
    if (state === undefined || state.hosts.get(block.hostIdAt(at)) !== undefined) return true;
    if (!this.#mayReturn) return !this.#rejects(i, policy?.newHostFault?.(block.hostIdAt(at)));
    this.#uncharged.add(i);
    return false;
  }

  #stateOf(partition: number): IngestState | undefined {
    if (!this.#states.has(partition)) this.#states.set(partition, this.partitions.writes.stateOf(partition));
    return this.#states.get(partition);
  }

  #positionOf(i: number): number {
    return this.request.positions?.[i] ?? i;
  }

  #policyIndexOf(i: number): number {
    return policyIndexAt(this.request.policies, this.#positionOf(i));
  }

  #quotaOf(i: number): ReportQuota {
    return this.#quotas[this.#policyIndexOf(i)] as ReportQuota;
  }

  /** Records the first fault of record `i`. @returns whether the record has a fault. */
  #rejects(i: number, fault: Fault | undefined): boolean {
    return (this.request.outcomes[this.#positionOf(i)] ??= fault) !== undefined;
  }

  async #submitAll(
    checks: number,
    partitionOf: (at: number, i: number) => number | undefined,
  ): Promise<void> {
    const { block, schemas } = this.request;
    const selected = selectRecords({ block, schemas }, (at, i) => {
      const partition = partitionOf(at, i);
      if (partition === undefined) return undefined;
      const state = this.#stateOf(partition);
      const schema = schemas[block.schemaAt(at)] as Schema;
      const fault = state && this.#quotaOf(i).reserve(state, block.hostIdAt(at), schema);
      if (fault === undefined) return partition;
      this.#rejects(i, fault);
      return undefined;
    });
    const submitted: Promise<void>[] = [];
    const hasRemote = [...selected.keys()].some((partition) => this.#stateOf(partition) === undefined);
    const remoteChecks = hasRemote ? checks | this.#selectShareChecks() : 0;
    for (const [partition, selection] of selected) {
      const remaining = this.#stateOf(partition) === undefined ? remoteChecks : 0;
      for (const part of splitSelection(selection, SUBMITTED_BYTES_MAX))
        submitted.push(this.#submit(partition, part, remaining));
    }
    await Promise.all(submitted);
    for (const quota of this.#quotas) quota.settle(this.applied.length > 0);
  }

  /** A leader does not know the client, so this broker judges its shares by the local replicas. */
  #selectShareChecks(): number {
    const hasHostQuota = this.partitions.seriesBudget.hasHostQuota(senderOf(this.request.policies[0]));
    const seriesCheck = this.#quotaOf(0).isInBudget ? 0 : LeaderCheck.knownSeries;
    return seriesCheck | (hasHostQuota ? 0 : LeaderCheck.hostQuota);
  }

  async #submit(partition: number, selection: Selected, checks: number): Promise<void> {
    try {
      const { index, statuses } = await this.partitions.writes.submit(partition, selection, checks);
      if (statuses.some((status) => status < CheckStatus.hostUnknown))
        this.applied.push({ partition, index });
      statuses.forEach((status, i) => this.#count(selection.positions[i] as number, status, checks));
    } catch (error) {
      const fault = toClientFault(toFault(error));
      // The keys of new schemas count too, and those of one sender must not fail the reports of another.
      if (fault.reason === 'entry_too_large' && selection.records.length > 1)
        await Promise.all(splitSelection(selection, 1).map((one) => this.#submit(partition, one, checks)));
      else for (const i of selection.positions) this.#rejects(i, fault);
    }
  }

  #count(i: number, status: number, checks: number): void {
    this.statuses[this.#positionOf(i)] = status;
    if (status === ReportStatus.accepted) return;
    if (status === ReportStatus.duplicate) this.duplicates++;
    else if (status === ReportStatus.late) this.late++;
    else if (status === CheckStatus.hostUnknown) this.#uncharged.add(i);
    else if (status !== CheckStatus.schemasFull) this.#rejects(i, statusFault(status));
    else if (checks & LeaderCheck.knownSeries) this.#rejects(i, this.#quotaOf(i).createBudgetFault());
    else this.#rejects(i, schemasFullFault());
  }
}

/** Splits a large selection, in order, into parts that end with the record that reaches `bytesMax`. */
function splitSelection(selection: Selected, bytesMax: number): readonly Selected[] {
  const { block, records, positions } = selection;
  if (block.bytes.length <= bytesMax) return [selection];
  const parts: Selected[] = [];
  for (let from = 0, to = 0; from < records.length; from = to) {
    for (let bytes = 0; to < records.length && bytes < bytesMax; to++) {
      const at = records[to] as number;
      bytes += block.next(at) - at;
    }
    parts.push({ ...selection, records: records.slice(from, to), positions: positions.slice(from, to) });
  }
  return parts;
}

/** Maps a failed log to `unavailable`: the client should retry, possibly on another broker. */
export function toClientFault(fault: Fault): Fault {
  if (fault.code !== 'data_loss') return fault;
  return new Fault('unavailable', 'the log cannot be written', { cause: fault, reason: 'log_broken' });
}

export function reservedHostFault(): Fault {
  const message = `the host id prefix ${SYSTEM_HOST_PREFIX} is reserved for ringwatch; use another host id`;
  return new Fault('permission_denied', message, { reason: 'host_reserved' });
}
