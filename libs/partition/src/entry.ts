/**
 * What the partition's log carries (docs/internals/formats/entry.md). All little-endian.
 *
 *     entry    u8 version = 2 | u8 kind | u16 0 | u32 0 | f64 leader's time, Unix ms | body
 *     reports  a block (docs/internals/formats/block.md)
 *     carried  f64 index | a block
 *     others   JSON text
 */
import { Fault } from '@ringwatch/kernel';
import { Block, gatherBlock, type GatherOptions, type Selection } from '@ringwatch/metrics';

/** How a storage cluster keeps reports: a key for each, chunks of ten minutes, or both. */
export type Layout = 'raw' | 'packed' | 'raw+packed';

/** The storage cluster of the hosts that a glob matches. */
export interface StorageRoute {
  readonly hosts: string;
  readonly cluster: string;
  /** Absent: as hosts without a route. */
  readonly layout?: Layout;
  /** Significant digits that values are rounded to. Absent: they stay as they are. */
  readonly digits?: number;
}

/** Where reports go, when there are several storage clusters. */
export interface StorageRouting {
  /** The first that matches a host counts. */
  readonly routes: readonly StorageRoute[];
  /** How long a cluster that was routed to may still have reports, milliseconds. */
  readonly historyMs: number;
  /** Of hosts without a route. Absent: raw. */
  readonly layout?: Layout;
}

/** What apply depends on. */
export interface PartitionSettings {
  readonly newHostsPerHourMax: number;
  readonly newSchemasPerHostHourMax: number;
  /** Absent: there is one storage cluster. */
  readonly storage?: StorageRouting;
}

/** Hosts to forget: all of them, or those last seen before a time (Unix milliseconds). */
export interface ForgetHosts {
  readonly hostIds: readonly string[];
  readonly silentBeforeMs?: number;
  /** Who asked for it; absent: they were silent for too long. */
  readonly by?: string | undefined;
}

/**
 * Who a storage target is. Another server may lack what the one before acknowledged last; with other data all
 * is gone.
 */
export interface StoreIdentity {
  readonly server: string;
  readonly data: string;
}

/** What a storage target has, by the word of the leader. */
export interface Watermark {
  readonly target: string;
  readonly identity: StoreIdentity;
  /** Everything up to here is acknowledged by the target. */
  readonly flushed: number;
  /** Everything up to here was acknowledged so long ago that a failover does not lose it. */
  readonly believed: number;
  /** It has lost reports that are dated up to this, and the log no longer had them; Unix seconds. */
  readonly lostUntil?: number;
  /** How often the log may have lost its end, because members were gone for good. Absent: never. */
  readonly ends?: number;
  /** What it may lack of what came up to here was logged again later. Absent: nothing was. */
  readonly carried?: number;
  /** It has heard of what was deleted up to here. Absent: up to `flushed`. */
  readonly heard?: number;
}

/** The log is retained from `before` on, and from what the shared storage targets still need. */
export interface TrimLog {
  readonly before: number;
  /** The main one. Absent: each replica has a store of its own. */
  readonly target?: string;
  /** The log's time may be wrong: routes of before are not forgotten by their age. */
  readonly keepsRoutes?: boolean;
}

/** Bodies of the entries that carry no reports, by kind. */
export interface ControlBodies {
  readonly settings: PartitionSettings;
  readonly forget: ForgetHosts;
  readonly watermark: Watermark;
  readonly trim: TrimLog;
  /** The entry's time holds, also when it lies before that of the entry before. */
  readonly clock: Readonly<Record<string, never>>;
}
export type ControlKind = keyof ControlBodies;

export type Entry =
  | { readonly kind: 'reports'; readonly timeMs: number; readonly block: Block }
  | {
      /**
       * Reports that were logged before, and that a storage target still needs: so the log may forget them.
       */
      readonly kind: 'carried';
      readonly timeMs: number;
      /** Their hosts were there at this index. */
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
const KINDS = ['reports', 'settings', 'forget', 'watermark', 'trim', 'clock', 'carried'] as const;
/** A multiple of 8, so that the places of a block are aligned in the entry as they are in the block. */
export const ENTRY_HEADER_BYTES = 16;
const AS_OF_BYTES = 8;

/** An entry with a block of reports. `timeMs` is the leader's time. */
export function reportsEntry(block: Buffer, timeMs: number): Buffer {
  return entryOf('reports', block, timeMs);
}

/**
 * An entry with the selected reports, as {@link gatherBlock} gathers them. `timeMs` is the leader's time.
 */
export function gatheredEntry(
  selections: readonly Selection[],
  timeMs: number,
  { knows, allocate = Buffer.allocUnsafeSlow }: GatherOptions = {},
): Buffer {
  const entry = gatherBehind(ENTRY_HEADER_BYTES, selections, { ...(knows && { knows }), allocate });
  writeEntryHeader(entry, 'reports', timeMs);
  return entry;
}

/** An entry that carries reports on whose hosts were there at index `asOf`. */
export function carriedEntry(
  selections: readonly Selection[],
  asOf: number,
  timeMs: number,
  options: GatherOptions = {},
): Buffer {
  const entry = gatherBehind(ENTRY_HEADER_BYTES + AS_OF_BYTES, selections, options);
  writeEntryHeader(entry, 'carried', timeMs);
  entry.writeDoubleLE(asOf, ENTRY_HEADER_BYTES);
  return entry;
}

/** The selected reports as a block behind `headerBytes`. */
function gatherBehind(
  headerBytes: number,
  selections: readonly Selection[],
  { allocate = Buffer.allocUnsafeSlow, ...options }: GatherOptions,
): Buffer {
  let entry: Buffer = Buffer.alloc(0);
  gatherBlock(selections, {
    ...options,
    allocate: (bytes) => {
      entry = allocate(headerBytes + bytes);
      return entry.subarray(headerBytes);
    },
  });
  return entry;
}

/** An entry for the state machine itself. `timeMs` is the leader's time. */
export function controlEntry<K extends ControlKind>(kind: K, body: ControlBodies[K], timeMs: number): Buffer {
  return entryOf(kind, Buffer.from(JSON.stringify(body)), timeMs);
}

function entryOf(kind: Entry['kind'], body: Buffer, timeMs: number): Buffer {
  const entry = Buffer.allocUnsafeSlow(ENTRY_HEADER_BYTES + body.length);
  writeEntryHeader(entry, kind, timeMs);
  body.copy(entry, ENTRY_HEADER_BYTES);
  return entry;
}

function writeEntryHeader(entry: Buffer, kind: Entry['kind'], timeMs: number): void {
  entry.fill(0, 0, ENTRY_HEADER_BYTES);
  entry.writeUInt8(VERSION, 0);
  entry.writeUInt8(KINDS.indexOf(kind), 1);
  entry.writeDoubleLE(timeMs, 8);
}

/** @throws {Fault} `unimplemented` for an unknown version or kind, `data_loss` for what cannot be read. */
export function readEntry(bytes: Buffer): Entry {
  const kind = KINDS[bytes[1] ?? KINDS.length];
  if (bytes[0] !== VERSION || kind === undefined) {
    throw new Fault(
      'unimplemented',
      `an entry of version ${bytes[0]}, kind ${bytes[1]}: version ${VERSION} is read`,
    );
  }
  const timeMs = bytes.readDoubleLE(8);
  const body = bytes.subarray(ENTRY_HEADER_BYTES);
  try {
    if (kind === 'reports') return { kind, timeMs, block: new Block(body) };
    if (kind === 'carried')
      return { kind, timeMs, asOf: body.readDoubleLE(0), block: new Block(body.subarray(AS_OF_BYTES)) };
    const value = JSON.parse(body.toString()) as never;
    return { kind, timeMs, body: value };
  } catch (error) {
    throw new Fault('data_loss', `an entry of kind ${kind} cannot be read`, { cause: error });
  }
}
