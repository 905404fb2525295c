/**
 * What the control group's log carries: JSON text, for there is little of it
 * (docs/internals/formats/control-entry.md).
 *
 *     {"v": 1, "timeMs": the leader's time, "kind": …, …}
 */
import { Fault } from '@ringwatch/kernel';

/** Where a broker is reached: `host:port` each. */
export interface MemberAddresses {
  /** For what brokers ask each other. */
  readonly cluster: string;
  readonly raft: string;
  readonly grpc: string;
  readonly http: string;
}

/** What a broker says of itself. */
export interface MemberProfile {
  /** Of its data folder: a broker whose disk was wiped is another one. */
  readonly id: string;
  readonly addresses: MemberAddresses;
  readonly zone: string;
  readonly weight: number;
  /** Newest {@link CLUSTER_VERSION} whose entries it reads. */
  readonly version: number;
  /**
   * The broker is importing a data folder of release 529322a, so the cluster's history is incomplete. Older
   * brokers keep the field and ignore it.
   */
  readonly isMigrating?: boolean | undefined;
}

export type ControlEntry = ControlChange & {
  /** Who asked for it, where that is known; brokers themselves have no name here. */
  readonly by?: string | undefined;
};

type ControlChange =
  /** A broker starts: it is new, or its addresses or version may be. */
  | { readonly kind: 'join'; readonly member: MemberProfile }
  | { readonly kind: 'state'; readonly id: string; readonly state: 'active' | 'leaving' | 'down' }
  | { readonly kind: 'weight'; readonly id: string; readonly weight: number }
  /** While it is on the broker leads nothing, if another one can. */
  | { readonly kind: 'maintenance'; readonly id: string; readonly isOn: boolean }
  /** For good: its number is not given again. */
  | { readonly kind: 'forget'; readonly id: string }
  /** Which members should hold which partition; `epoch` is the next one. */
  | { readonly kind: 'map'; readonly epoch: number; readonly replicas: readonly (readonly string[])[] }
  /** Which members do: the partition's leader says so. */
  | {
      readonly kind: 'moved';
      readonly partition: number;
      readonly term: number;
      readonly replicas: readonly string[];
      /** Who gets a vote there next. */
      readonly rising?: readonly string[];
    }
  /** Partitions stay on the members that they are on; leaders still change. */
  | { readonly kind: 'moves'; readonly arePaused: boolean }
  /** Each member copies history from others no faster; 0: half of its time at most. */
  | { readonly kind: 'copying'; readonly bytesPerSecond: number }
  /** All members read the entries of this version: from now on they may be written. */
  | { readonly kind: 'version'; readonly version: number };

/** Of the entries that this release knows. A cluster writes them once every member does. */
export const CLUSTER_VERSION = 6;
/** From this version on partitions know of several storage clusters. */
export const STORAGE_ROUTES_VERSION = 4;
/** From this version on they know of packed history besides raw reports. */
export const PACKED_HISTORY_VERSION = 5;
/** From this version on leaders round values where routes say so. */
export const ROUNDING_VERSION = 6;

const FORMAT = 1;
/** Since which version of the cluster there are such entries. */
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
};

/** The version that a cluster needs before `entry` may be written; of a later release it may be, too. */
export function versionFor(entry: ControlEntry): number {
  if (entry.kind === 'moved' && entry.rising !== undefined) return 2;
  return Object.hasOwn(KINDS, entry.kind) ? KINDS[entry.kind] : Infinity;
}

export function encodeControl(entry: ControlEntry, timeMs: number): Buffer {
  return Buffer.from(JSON.stringify({ v: FORMAT, timeMs, ...entry }));
}

/** @throws {Fault} `unimplemented` for an unknown version or kind, `data_loss` for what cannot be read. */
export function readControl(bytes: Uint8Array): ControlEntry & { readonly timeMs: number } {
  let entry: { readonly v?: unknown; readonly kind?: unknown };
  try {
    entry = JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()) as typeof entry;
  } catch (error) {
    throw new Fault('data_loss', 'an entry of the control log is no JSON', { cause: error });
  }
  const { v: format, ...said } = entry;
  if (format !== FORMAT || typeof said.kind !== 'string' || !Object.hasOwn(KINDS, said.kind)) {
    const what = `version ${String(format)}, kind ${String(said.kind)}`;
    throw new Fault('unimplemented', `an entry of the control log is of a later release: ${what}`);
  }
  return said as unknown as ControlEntry & { readonly timeMs: number };
}
