/**
 * Estimates the memory of a partition's hosts, and attributes the hosts that this broker admitted to their
 * senders. The log does not name senders, so other hosts have no owner.
 *
 * An admission counts at once, so concurrent requests cannot exceed a limit together. A periodic scan of the
 * hosts corrects the estimate for failed proposals, deletions, silence and the admissions of other brokers.
 */
import { Holdings, Shares, type Clock } from '@ringwatch/kernel';
import type { HostKind, HostRecord, PartitionState } from '@ringwatch/partition';

export type HostState = Pick<
  PartitionState,
  'hosts' | 'settings' | 'newHosts' | 'appliedIndex' | 'forgotten'
>;

/** Resident memory, including garbage. Flushes, summaries and the head add to a host that sends data. */
const BYTES_PER_HOST = { active: 8_000, silent: 3_000 };
/** Per series of the latest report. The keys belong to the schema, which hosts share. */
const BYTES_PER_COLUMN = { active: 200, silent: 8 };
/** The default retention of the log, which also ends the activity of an imported series. */
const ACTIVE_MS = 15 * 60_000;
const SCAN_EVERY_MS = 2_000;
/** An admission that is not applied within this time has failed. */
const PENDING_MS = 10_000;
const HOUR_MS = 3_600_000;
const KINDS = ['machine', 'other'] as const;

export interface HostAdmission {
  readonly hostId: string;
  readonly sender: string;
  readonly kind: HostKind;
  /** The series of the host's report, or 0 for a host with only imported series. */
  readonly columns: number;
}

interface AdmittedHost extends HostAdmission {
  /** When the host last needed all its `columns`, on the monotonic clock. */
  usedAtMs: number;
  readonly appliedIndex: number;
}

export class HostOwners {
  readonly #admitted = new Map<string, AdmittedHost>();
  #holdings = new Holdings();
  #bytes = 0;
  #scannedAtMs = Number.NEGATIVE_INFINITY;
  /** The hosts that each sender created in the hour `#hour`, including those of `#creating`. */
  readonly #created = { machine: new Holdings(), other: new Holdings() };
  /** The admitted new hosts that the state does not have yet. */
  readonly #creating = { machine: new Set<string>(), other: new Set<string>() };
  #hour = 0;
  #checkedIndex = 0;

  constructor(
    private readonly state: HostState,
    private readonly clock: Pick<Clock, 'nowMs' | 'monotonicMs'>,
  ) {}

  /** The memory of all hosts of the partition. */
  get bytes(): number {
    this.#scanIfDue();
    return this.#bytes;
  }

  /** The part of {@link bytes} that each sender owns. */
  get holdings(): ReadonlyMap<string, number> {
    this.#scanIfDue();
    return this.#holdings;
  }

  /**
   * Returns the bytes that data of a host would add. It is 0 unless the host is new, returns or grows. A host
   * whose reports alternate between schemas keeps the admission of its largest schema.
   */
  claim(hostId: string, columns: number): number {
    const host = this.state.hosts.get(hostId);
    const wanted = estimateHostBytes(columns, 'active');
    const applied = host === undefined ? 0 : measureHost(host, this.clock.nowMs());
    if (wanted <= applied) return 0;
    this.#dropIfDeleted(hostId);
    const admitted = this.#admitted.get(hostId);
    if (admitted === undefined) return wanted - applied;
    const reserved = this.#measureAdmitted(admitted, host);
    if (wanted > reserved) return wanted - Math.max(applied, reserved);
    if (columns === admitted.columns) admitted.usedAtMs = this.clock.monotonicMs();
    return 0;
  }

  /** Whether the host exists, or the sender has a share of this hour's quota of new hosts. */
  fitsQuota({ hostId, sender, kind }: HostAdmission): boolean {
    return this.#isKnown(hostId) || this.hasQuota(sender, kind);
  }

  /** Always true for settings without a reserve, whose quota is enforced only when an entry is applied. */
  hasQuota(sender: string, kind: HostKind): boolean {
    const { newHostsPerHourMax, otherHostsFactor = 1, newHostsReserve } = this.state.settings;
    if (newHostsReserve === undefined) return true;
    this.#scanIfDue();
    this.#updateCreated();
    const { hour, count, others = 0 } = this.state.newHosts;
    const applied = kind === 'machine' ? count : others;
    const used = (hour >= this.#hour ? applied : 0) + this.#creating[kind].size;
    const limit = kind === 'machine' ? newHostsPerHourMax : newHostsPerHourMax * otherHostsFactor;
    return new Shares(limit, used, () => new Holdings(this.#created[kind]).fillTo(used)).admits(sender);
  }

  /** Counts data that adds `growth` bytes, as {@link claim} returned them. */
  admit(admission: HostAdmission, growth: number): void {
    const { hostId, sender, kind } = admission;
    this.#scanIfDue();
    this.#updateCreated();
    if (!this.#isKnown(hostId)) {
      this.#creating[kind].add(hostId);
      this.#created[kind].add(sender, 1);
    }
    const { appliedIndex } = this.state;
    this.#admitted.set(hostId, { ...admission, appliedIndex, usedAtMs: this.clock.monotonicMs() });
    this.#holdings.add(sender, growth);
    this.#bytes += growth;
  }

  #isKnown(hostId: string): boolean {
    const { machine, other } = this.#creating;
    return this.state.hosts.get(hostId) !== undefined || machine.has(hostId) || other.has(hostId);
  }

  /** Starts a new hour, and stops counting the hosts that the state's own counters now include. */
  #updateCreated(): void {
    const hour = Math.floor(this.clock.nowMs() / HOUR_MS);
    if (hour !== this.#hour) for (const created of Object.values(this.#created)) created.clear();
    this.#hour = hour;
    if (this.#checkedIndex === this.state.appliedIndex) return;
    this.#checkedIndex = this.state.appliedIndex;
    for (const creating of Object.values(this.#creating))
      for (const hostId of creating) if (this.state.hosts.get(hostId) !== undefined) creating.delete(hostId);
  }

  #scanIfDue(): void {
    const monotonicMs = this.clock.monotonicMs();
    if (monotonicMs - this.#scannedAtMs < SCAN_EVERY_MS) return;
    this.#scannedAtMs = monotonicMs;
    const nowMs = this.clock.nowMs();
    this.#updateCreated();
    this.#bytes = 0;
    for (const host of this.state.hosts.values()) this.#bytes += measureHost(host, nowMs);
    this.#holdings = new Holdings();
    for (const admitted of this.#admitted.values()) {
      const host = this.state.hosts.get(admitted.hostId);
      const applied = host === undefined ? 0 : measureHost(host, nowMs);
      const bytes = Math.max(applied, this.#measureAdmitted(admitted, host));
      this.#bytes += bytes - applied;
      this.#holdings.add(admitted.sender, bytes);
      if (bytes === 0) this.#drop(admitted);
    }
  }

  /** A host that returns after its deletion is a new host, and needs a new admission. */
  #dropIfDeleted(hostId: string): void {
    const admittedIndex = this.#admitted.get(hostId)?.appliedIndex ?? Infinity;
    if ((this.state.forgotten.get(hostId) ?? 0) <= admittedIndex) return;
    this.#admitted.delete(hostId);
    for (const kind of KINDS) this.#creating[kind].delete(hostId);
  }

  /** Drops a host that was deleted, or whose proposal has failed. */
  #drop({ hostId, sender }: AdmittedHost): void {
    this.#admitted.delete(hostId);
    for (const kind of KINDS) {
      const hasFailed = this.#creating[kind].delete(hostId);
      if (hasFailed) this.#created[kind].add(sender, -1);
    }
  }

  #measureAdmitted({ columns, usedAtMs }: AdmittedHost, host: HostRecord | undefined): number {
    const validMs = host === undefined ? PENDING_MS : ACTIVE_MS;
    const isValid = this.clock.monotonicMs() - usedAtMs < validMs;
    return isValid ? estimateHostBytes(columns, 'active') : 0;
  }
}

function measureHost({ latestSchema, lastSeenMs }: HostRecord, nowMs: number): number {
  const activity = nowMs - lastSeenMs < ACTIVE_MS ? 'active' : 'silent';
  return estimateHostBytes(latestSchema?.keys.length ?? 0, activity);
}

export function estimateHostBytes(columns: number, activity: 'active' | 'silent'): number {
  return BYTES_PER_HOST[activity] + columns * BYTES_PER_COLUMN[activity];
}
