/**
 * The entries of a partition's log (docs/internals/formats/entry.md). All numbers are little-endian.
 *
 *     entry    u8 version = 2 | u8 kind | u48 claim of a refill, or 0 | f64 leader's time, Unix ms | body
 *     reports  a block (docs/internals/formats/block.md)
 *     carried  f64 index | a block
 *     samples  a block of samples (samples/sample-block.ts)
 *     others   JSON text
 */
import { Fault } from '@ringwatch/kernel';
import { Block, gatherBlock, type GatherOptions, type Selection } from '@ringwatch/metrics';
import type { DeleteSeries, RefillRange } from './deletion/series-deletions.ts';
import type { RestoredPast } from './past/record-past.ts';
import { SampleBlock } from './samples/sample-block.ts';
import type { CatalogueEntry } from './shared-catalogue.ts';
import type { RetentionEntry } from './applied-retention.ts';

/** How a storage cluster stores reports: one key per report (`raw`), 10-minute chunks (`packed`), or both. */
export type Layout = 'raw' | 'packed' | 'raw+packed';

/** Assigns the hosts that match a glob to a storage cluster. */
export interface StorageRoute {
  readonly hosts: string;
  readonly cluster: string;
  /** Defaults to the layout of hosts without a route. */
  readonly layout?: Layout;
  /** Significant digits to round values to. If unset, values are not rounded. */
  readonly digits?: number;
  /** The shared bucket of the hosts' sealed history. */
  readonly bucket?: string;
}

/** Routes reports to storage clusters. */
export interface StorageRouting {
  /** The first route that matches a host applies. */
  readonly routes: readonly StorageRoute[];
  /** How long a previously routed cluster may still hold reports, in milliseconds. */
  readonly historyMs: number;
  /** Layout for hosts without a route. Defaults to `raw`. */
  readonly layout?: Layout;
  /** The clusters that keep the settled history of their hosts as blocks. */
  readonly sealing?: readonly string[];
  /** The main shared target, while the cluster switches to it from the embedded store. */
  readonly switchesTo?: string;
}

/** The settings that affect the result of applying an entry. */
export interface PartitionSettings {
  readonly newHostsPerHourMax: number;
  readonly newSchemasPerHostHourMax: number;
  /** If set, hosts that are not machines have a separate quota: this multiple of `newHostsPerHourMax`. */
  readonly otherHostsFactor?: number;
  /** The fraction by which new hosts may exceed each quota. Brokers decide which senders can use it. */
  readonly newHostsReserve?: number;
  /** If true, a trimmed report from the future does not make its host's current reports late. */
  readonly correctsClock?: boolean;
  /** The first entry with it marks the upgrade from which `up` has no time limit. */
  readonly keepsPast?: boolean;
  /** If unset, there is a single storage cluster. */
  readonly storage?: StorageRouting;
}

/** The `otherHostsFactor` that brokers set. */
export const OTHER_HOSTS_FACTOR = 10;

/** Hosts to delete. With `silentBeforeMs` (Unix ms), only hosts last seen before that time are deleted. */
export interface DeleteHosts {
  readonly hostIds: readonly string[];
  readonly silentBeforeMs?: number;
  /** The client that requested the deletion. Unset when the hosts expired for inactivity. */
  readonly by?: string | undefined;
}

/** A host to retire. Since cluster version 10. */
export interface RetireHost {
  readonly hostId: string;
  /** The client that requested it. */
  readonly by: string;
  /** Set if the host's agent requested it: when the agent stopped, in Unix milliseconds on its own clock. */
  readonly stoppedMs?: number | undefined;
}

/**
 * Identifies a storage target. If `server` changes (a failover), the most recent acknowledged writes may be
 * lost. If `data` changes, all data is lost.
 */
export interface StoreIdentity {
  readonly server: string;
  readonly data: string;
}

/** The leader's record of how far a storage target has been flushed. Positions are log indexes. */
export interface Watermark {
  readonly target: string;
  readonly identity: StoreIdentity;
  /** The target has acknowledged all entries up to this index. */
  readonly flushed: number;
  /** Entries up to this index were acknowledged long enough ago to survive a failover of the target. */
  readonly believed: number;
  /** The target lost reports with timestamps up to this (Unix seconds) that the log no longer retained. */
  readonly lostUntil?: number;
  /** How many times the log may have lost its tail because members were lost permanently. Defaults to 0. */
  readonly ends?: number;
  /** Reports up to this index that the target may be missing were re-logged in later entries, if any. */
  readonly carried?: number;
  /** The target has applied the host deletions up to this index. Defaults to `flushed`. */
  readonly heard?: number;
}

/** Trims the log before index `before`, except for entries that a shared storage target still needs. */
export interface TrimLog {
  readonly before: number;
  /** The main storage target. Unset when each replica has its own store. */
  readonly target?: string;
  /** Set when the log's time may be wrong, so that previous routes do not expire by age. */
  readonly keepsRoutes?: boolean;
}

/** The bodies of control entries (entries without reports), by kind. `forget` deletes hosts. */
export interface ControlBodies {
  readonly settings: PartitionSettings;
  readonly forget: DeleteHosts;
  readonly watermark: Watermark;
  readonly trim: TrimLog;
  /** Sets the partition's time to the entry's time, even if that is earlier than the previous entry's. */
  readonly clock: Readonly<Record<string, never>>;
  readonly 'delete-series': DeleteSeries;
  /** Makes the stores apply the series deletions of this many waiting hosts. */
  readonly 'deletion-step': { readonly hosts: number };
  readonly catalogue: CatalogueEntry;
  readonly retention: RetentionEntry;
  readonly retire: RetireHost;
  readonly 'refill-claim': RefillRange;
  /** Drops the former routes, if the current routes still date from the log index `since`. */
  readonly detach: { readonly since: number };
  readonly past: RestoredPast;
}
export type ControlKind = keyof ControlBodies;

export type Entry =
  | {
      readonly kind: 'reports';
      readonly timeMs: number;
      readonly block: Block;
      /** Set in a refill: the index of the `refill-claim` whose range the reports replace. */
      readonly claim?: number;
    }
  | { readonly kind: 'samples'; readonly timeMs: number; readonly block: SampleBlock }
  | {
      /** Re-logs reports that a storage target still needs, so that their original entries can be trimmed. */
      readonly kind: 'carried';
      readonly timeMs: number;
      /** The log index at which the reports were read. Reports of hosts deleted since then are ignored. */
      readonly asOf: number;
      readonly block: Block;
    }
  | {
      readonly [K in ControlKind]: {
        readonly kind: K;
        readonly timeMs: number;
        readonly body: ControlBodies[K];
      };
    }[ControlKind];

const VERSION = 2;
const KINDS = [
  'reports',
  'settings',
  'forget',
  'watermark',
  'trim',
  'clock',
  'carried',
  'samples',
  'delete-series',
  'deletion-step',
  'catalogue',
  'refill-claim',
  'retention',
  'retire',
  'detach',
  'past',
] as const;
/** A multiple of 8, so that offsets in a block keep their alignment in the entry. */
export const ENTRY_HEADER_BYTES = 16;
const AS_OF_BYTES = 8;
const CLAIM = { offset: 2, bytes: 6 };

/** Encodes an entry that holds a block of reports. `timeMs` is the leader's time. */
export function reportsEntry(block: Buffer, timeMs: number): Buffer {
  return entryOf('reports', block, timeMs);
}

type EntryOptions = Omit<GatherOptions, 'allocate'>;

/**
 * Encodes an entry that holds the selected reports (see {@link gatherBlock}). `timeMs` is the leader's time.
 */
export function gatheredEntry(
  selections: readonly Selection[],
  timeMs: number,
  options: EntryOptions = {},
): Buffer {
  const entry = blockAfterHeader(ENTRY_HEADER_BYTES, selections, options);
  writeEntryHeader(entry, 'reports', timeMs);
  return entry;
}

/** Encodes reports that replace those in the range of the `refill-claim` at index `claim`. */
export function refillEntry(block: Buffer, claim: number, timeMs: number): Buffer {
  const entry = reportsEntry(block, timeMs);
  entry.writeUIntLE(claim, CLAIM.offset, CLAIM.bytes);
  return entry;
}

/** Encodes an entry that re-logs reports whose hosts existed at index `asOf`. */
export function carriedEntry(
  selections: readonly Selection[],
  asOf: number,
  timeMs: number,
  options: EntryOptions = {},
): Buffer {
  const entry = blockAfterHeader(ENTRY_HEADER_BYTES + AS_OF_BYTES, selections, options);
  writeEntryHeader(entry, 'carried', timeMs);
  entry.writeDoubleLE(asOf, ENTRY_HEADER_BYTES);
  return entry;
}

/** Copies the selected reports into a block, leaving `headerBytes` free in front of it. */
function blockAfterHeader(
  headerBytes: number,
  selections: readonly Selection[],
  options: EntryOptions,
): Buffer {
  let entry: Buffer = Buffer.alloc(0);
  gatherBlock(selections, {
    ...options,
    allocate: (bytes) => {
      entry = Buffer.allocUnsafeSlow(headerBytes + bytes);
      return entry.subarray(headerBytes);
    },
  });
  return entry;
}

/** Encodes a control entry. `timeMs` is the leader's time. */
export function controlEntry<K extends ControlKind>(kind: K, body: ControlBodies[K], timeMs: number): Buffer {
  return entryOf(kind, Buffer.from(JSON.stringify(body)), timeMs);
}

function entryOf(kind: Entry['kind'], body: Buffer, timeMs: number): Buffer {
  const entry = Buffer.allocUnsafeSlow(ENTRY_HEADER_BYTES + body.length);
  writeEntryHeader(entry, kind, timeMs);
  body.copy(entry, ENTRY_HEADER_BYTES);
  return entry;
}

export function writeEntryHeader(entry: Buffer, kind: Entry['kind'], timeMs: number): void {
  entry.fill(0, 0, ENTRY_HEADER_BYTES);
  entry.writeUInt8(VERSION, 0);
  entry.writeUInt8(KINDS.indexOf(kind), 1);
  entry.writeDoubleLE(timeMs, 8);
}

/** Returns the index that orders an entry's data among series deletions. A copy ranks like its original. */
export function dataIndexOf({ index, entry }: { readonly index: number; readonly entry: Entry }): number {
  if (entry.kind === 'carried') return entry.asOf;
  return entry.kind === 'samples' && entry.block.copiedFrom > 0 ? entry.block.asOf : index;
}

/** @throws {Fault} `unimplemented` for an unknown version or kind, `data_loss` for a corrupt entry. */
export function readEntry(bytes: Buffer): Entry {
  const kind = KINDS[bytes[1] ?? KINDS.length];
  if (bytes[0] !== VERSION || kind === undefined) {
    throw new Fault(
      'unimplemented',
      `unsupported log entry (version ${bytes[0]}, kind ${bytes[1]}): this build reads version ${VERSION}`,
    );
  }
  const timeMs = bytes.readDoubleLE(8);
  const claim = bytes.readUIntLE(CLAIM.offset, CLAIM.bytes);
  const body = bytes.subarray(ENTRY_HEADER_BYTES);
  try {
    if (kind === 'reports' && claim > 0) return { kind, timeMs, block: new Block(body), claim };
    if (kind === 'reports') return { kind, timeMs, block: new Block(body) };
    if (kind === 'samples') return { kind, timeMs, block: new SampleBlock(body) };
    if (kind === 'carried')
      return { kind, timeMs, asOf: body.readDoubleLE(0), block: new Block(body.subarray(AS_OF_BYTES)) };
    const value = JSON.parse(body.toString()) as never;
    return { kind, timeMs, body: value };
  } catch (error) {
    throw new Fault('data_loss', `a log entry of kind ${kind} is corrupt and cannot be read`, {
      cause: error,
    });
  }
}
