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
import type { StoreEntry } from './store-phase.ts';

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
  /** The process name. A member announces it after joining. */
  readonly name?: string | undefined;
  readonly addresses: MemberAddresses;
  readonly zone: string;
  readonly weight: number;
  /** The newest cluster version whose formats the broker can read. */
  readonly version: number;
  /** The broker keeps the cluster at its present version, so that an upgrade can be rolled back. */
  readonly holdsVersion?: true | undefined;
  /** The broker is importing a single-broker data folder, so the cluster's history is incomplete. */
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

/** Includes the kinds that are internal to ringwatch's own packages. */
export type AnyControlEntry = ControlEntry | StoreEntry;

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

const FORMAT = 1;
const KINDS: Readonly<Record<AnyControlEntry['kind'], true>> = {
  join: true,
  state: true,
  weight: true,
  forget: true,
  map: true,
  moved: true,
  version: true,
  maintenance: true,
  moves: true,
  copying: true,
  alerts: true,
  settings: true,
  copy: true,
  release: true,
  recover: true,
  silence: true,
  unsilence: true,
  elect: true,
  standby: true,
  failover: true,
  accept: true,
  deliveries: true,
  backup: true,
  restore: true,
  store: true,
};

export function encodeControl(entry: AnyControlEntry, timeMs: number): Buffer {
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
