/**
 * The entries of the control group's log. They are few, so the encoding is JSON: `{"v": 1, "timeMs": the
 * leader's time, "kind": …, …}`. See docs/internals/formats/control-entry.md.
 */
import { Fault } from '@ringwatch/kernel';
import type { AlertsChange } from './alert-table.ts';
import type { BackupScheduleChange } from './backup-schedules.ts';
import type { DeliveriesChange } from './delivery-table.ts';
import type { HaChange } from './ha-table.ts';
import type { Loss } from './loss-table.ts';
import type { SettingsChange } from './settings-table.ts';
import type { Silence } from './silence-table.ts';

/** A broker's listeners, each as `host:port`. */
export interface MemberAddresses {
  /** The listener for requests between brokers. */
  readonly cluster: string;
  readonly raft: string;
  readonly grpc: string;
  readonly http: string;
}

/** A broker's description of itself. */
export interface MemberProfile {
  /** The id of its data folder. A broker whose disk was wiped is a new member. */
  readonly id: string;
  /** The process name. A member announces it after joining, from {@link MEMBER_NAMES_VERSION}. */
  readonly name?: string | undefined;
  readonly addresses: MemberAddresses;
  readonly zone: string;
  readonly weight: number;
  /** The newest {@link CLUSTER_VERSION} whose entries the broker can read. */
  readonly version: number;
  /**
   * The broker is importing a data folder of release 529322a, so the cluster's history is incomplete. Older
   * brokers keep the field and ignore it.
   */
  readonly isMigrating?: boolean | undefined;
}

/**
 * The state of a member's copy of a partition:
 * - `copying`: a move is filling it, and it serves no reads.
 * - `unverified`: it serves reads, but another copy may hold history that it lacks.
 * - `complete`: it is as complete as the best other copy.
 */
export type CopyState = 'copying' | 'unverified' | 'complete';

/** The replica on which a partition continues after a recovery or a restore. */
export interface RecoveredCopy {
  readonly partition: number;
  readonly id: string;
  /** True if no replica survived, so that the partition restarts empty. */
  readonly isEmpty?: boolean | undefined;
}

export type ControlEntry = ControlChange & {
  /** The name of the client that requested the change, if known. Absent for changes that brokers propose. */
  readonly by?: string | undefined;
};

type ControlChange =
  /** Adds a broker, or updates the addresses and version of a known one. */
  | { readonly kind: 'join'; readonly member: MemberProfile }
  | {
      readonly kind: 'state';
      readonly id: string;
      readonly state: 'active' | 'leaving' | 'down';
      /**
       * With `leaving`: gives up the member's copies, even the last complete ones. Ignored before version 7.
       */
      readonly force?: boolean | undefined;
    }
  | { readonly kind: 'weight'; readonly id: string; readonly weight: number }
  /** A broker in maintenance leads no group that another broker can lead. */
  | { readonly kind: 'maintenance'; readonly id: string; readonly isOn: boolean }
  /** Removes a member permanently. Its node id is never reused. */
  | { readonly kind: 'forget'; readonly id: string }
  /** Sets the desired replicas of each partition. `epoch` must be the current epoch plus one. */
  | { readonly kind: 'map'; readonly epoch: number; readonly replicas: readonly (readonly string[])[] }
  /** Records the actual replicas of a partition, as reported by its leader. */
  | {
      readonly kind: 'moved';
      readonly partition: number;
      readonly term: number;
      readonly replicas: readonly string[];
      /** The members about to be promoted to voters. */
      readonly rising?: readonly string[];
      /** The learners, including those about to be added. Present from version 7. */
      readonly learners?: readonly string[];
    }
  /** Reports the state of a member's own copies. `afterIndex` is the last entry that it had applied. */
  | {
      readonly kind: 'copy';
      readonly id: string;
      readonly partitions: readonly number[];
      readonly state: CopyState;
      readonly afterIndex: number;
    }
  /** Allows a member to delete its copies. Refused while any of them is still needed. */
  | { readonly kind: 'release'; readonly id: string; readonly partitions: readonly number[] }
  /** Forces the `lost` members out, whatever they hold, and records where their partitions continue. */
  | { readonly kind: 'recover'; readonly lost: readonly string[]; readonly copies: readonly RecoveredCopy[] }
  /** Pauses or resumes replica moves. Leadership still changes during a pause. */
  | { readonly kind: 'moves'; readonly arePaused: boolean }
  /** Limits the rate at which each member copies history. With 0, copying uses at most half of its time. */
  | { readonly kind: 'copying'; readonly bytesPerSecond: number }
  /** Records transitions of one rule's alerts. Only the leader proposes it. */
  | ({ readonly kind: 'alerts' } & AlertsChange)
  /** Records what receivers have got. Only the leader proposes it. */
  | ({ readonly kind: 'deliveries' } & DeliveriesChange)
  /** Adds a silence. `atMs` is the proposer's wall time. */
  | { readonly kind: 'silence'; readonly silence: Silence; readonly atMs: number }
  /** Ends a silence at `atMs`. */
  | { readonly kind: 'unsilence'; readonly id: string; readonly atMs: number }
  /** Elects the accepted replica of a Prometheus HA pair, or records a standby's activity. */
  | HaChange
  /** Records that an operator has accepted permanent losses. */
  | { readonly kind: 'accept'; readonly losses: readonly Loss[] }
  /** Records the start or the end of a scheduled backup, or removes its schedule. */
  | ({ readonly kind: 'backup' } & BackupScheduleChange)
  /** Records that embedded stores receive blocks whose rows no log has. */
  | { readonly kind: 'restore' }
  /** Records changed configuration documents that affect stored data. Only the leader proposes it. */
  | ({ readonly kind: 'settings' } & SettingsChange)
  /** Raises the cluster version, which enables that version's entries. All members must support it. */
  | { readonly kind: 'version'; readonly version: number };

/** The newest version that this release supports. Its entries are written once every member supports it. */
export const CLUSTER_VERSION = 10;
/** The first version in which partitions support several storage clusters. */
export const STORAGE_ROUTES_VERSION = 4;
/** The first version in which partitions support the packed storage tier. */
export const PACKED_HISTORY_VERSION = 5;
/** The first version in which leaders round values as routes specify. */
export const ROUNDING_VERSION = 6;
/** The first version with committed alert state and the extended fields of alerting rules. */
export const ALERTING_VERSION = 7;
/** The first version in which brokers take their settings from the control log. */
export const COMMITTED_SETTINGS_VERSION = 7;
/** The first version in which a broker holds only the partitions that the map assigns to it. */
export const PARTIAL_PLACEMENT_VERSION = 7;
/** The cluster version from which the log and the stores hold imported samples. */
export const SAMPLES_VERSION = 7;
/** The first version in which rules belong to files, and their templates may run queries. */
export const RULE_FILES_VERSION = 8;
/**
 * The first version in which stores hold rollups of imported series. Older brokers neither move nor delete
 * them.
 */
export const SAMPLE_ROLLUPS_VERSION = 8;
/** The first version in which the control log has the process names of members. */
export const MEMBER_NAMES_VERSION = 8;

/** The first version with a separate quota for hosts that are not machines. */
export const HOST_KINDS_VERSION = 8;
/** The first version in which the agent's series can have node exporter's names. */
export const ALIASES_VERSION = 8;
/** The first version with imported series keys above 4,096 bytes, and with shortened host ids. */
export const LONG_SERIES_VERSION = 8;
/** The first version with silences. */
const SILENCES_VERSION = 8;
/** The first version whose silences name their client. */
export const SILENCE_SHARES_VERSION = 9;
/** The first version that deduplicates Prometheus HA pairs. */
const HA_PAIRS_VERSION = 8;
/** The first version with leases, shares, replica activity and manual failovers of HA pairs. */
export const HA_LEASES_VERSION = 9;
/** The first version in which reports and HA leases from the future do not outrank current data. */
export const CLOCK_CORRECTION_VERSION = 10;
/** The first version whose quotas of new hosts have a reserve. */
export const HOST_RESERVE_VERSION = 9;
/** Brokers may move their history into blocks, which earlier releases cannot read or copy. */
export const HISTORY_BLOCKS_VERSION = 9;
/** The first cluster version whose partition logs may have series deletions, and its settings drop rules. */
export const SERIES_DELETION_VERSION = 9;
/** The first version that records the deliveries of notifications. */
export const DELIVERIES_VERSION = 9;
/** The first version in which an operator can accept a loss. */
const ACCEPTED_LOSSES_VERSION = 9;
/** The first version that records scheduled backups. */
const BACKUP_SCHEDULES_VERSION = 9;
/** The first version in which a restore may fill deleted values into an existing report. */
export const REPORT_REFILL_VERSION = 10;
/** The first version in which an operator can apply a retention to stored history. */
export const APPLIED_RETENTION_VERSION = 10;
/** The first version in which a host can be retired. */
export const RETIRED_HOSTS_VERSION = 10;

const FORMAT = 1;
/** The cluster version that introduced each kind of entry. */
const KINDS: Readonly<Record<ControlEntry['kind'], number>> = {
  join: 1,
  state: 1,
  weight: 1,
  forget: 1,
  map: 1,
  moved: 1,
  version: 1,
  maintenance: 2,
  moves: 2,
  copying: 3,
  alerts: ALERTING_VERSION,
  settings: COMMITTED_SETTINGS_VERSION,
  copy: PARTIAL_PLACEMENT_VERSION,
  release: PARTIAL_PLACEMENT_VERSION,
  recover: PARTIAL_PLACEMENT_VERSION,
  silence: SILENCES_VERSION,
  unsilence: SILENCES_VERSION,
  elect: HA_PAIRS_VERSION,
  standby: HA_LEASES_VERSION,
  failover: HA_LEASES_VERSION,
  accept: ACCEPTED_LOSSES_VERSION,
  deliveries: DELIVERIES_VERSION,
  backup: BACKUP_SCHEDULES_VERSION,
  restore: HISTORY_BLOCKS_VERSION,
};

/** Returns the cluster version required to write `entry`, or Infinity for an unknown kind. */
export function versionFor(entry: ControlEntry): number {
  if (entry.kind === 'alerts' && entry.set.some(({ queried }) => queried !== undefined))
    return RULE_FILES_VERSION;
  if (entry.kind === 'silence' && entry.silence.client !== undefined) return SILENCE_SHARES_VERSION;
  if (entry.kind === 'elect' && entry.restarts) return CLOCK_CORRECTION_VERSION;
  if (entry.kind === 'elect' && entry.lease !== undefined) return HA_LEASES_VERSION;
  if (entry.kind === 'join' && entry.member.name !== undefined) return MEMBER_NAMES_VERSION;
  if (entry.kind === 'moved' && entry.learners !== undefined) return PARTIAL_PLACEMENT_VERSION;
  if (entry.kind === 'moved' && entry.rising !== undefined) return 2;
  return Object.hasOwn(KINDS, entry.kind) ? KINDS[entry.kind] : Infinity;
}

export function encodeControl(entry: ControlEntry, timeMs: number): Buffer {
  return Buffer.from(JSON.stringify({ v: FORMAT, timeMs, ...entry }));
}

/** @throws {Fault} `unimplemented` for an unknown version or kind, `data_loss` for invalid JSON. */
export function readControl(bytes: Uint8Array): ControlEntry & { readonly timeMs: number } {
  let entry: { readonly v?: unknown; readonly kind?: unknown };
  try {
    entry = JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()) as typeof entry;
  } catch (error) {
    throw new Fault('data_loss', 'a control log entry is not valid JSON', { cause: error });
  }
  const { v: format, ...fields } = entry;
  if (format !== FORMAT || typeof fields.kind !== 'string' || !Object.hasOwn(KINDS, fields.kind)) {
    const found = `version ${String(format)}, kind ${String(fields.kind)}`;
    throw new Fault(
      'unimplemented',
      `a control log entry needs a later release (${found}): upgrade this broker`,
    );
  }
  return fields as unknown as ControlEntry & { readonly timeMs: number };
}
