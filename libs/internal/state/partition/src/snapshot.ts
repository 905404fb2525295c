/**
 * Serializes a partition's state (docs/internals/formats/snapshot.md). Snapshots are written and read in
 * parts, so that neither operation blocks the event loop or holds the whole snapshot in memory.
 *
 * 1. A snapshot is the state at one index, although entries are applied while it is written: a host is
 *    written out before it changes (copy-on-write).
 * 2. A snapshot holds no retained reports, only the data that affects later outcomes: the timestamp,
 *    fingerprint and log index of each. Record offsets are omitted, because a restored replica reads only the
 *    entries after its snapshot.
 *
 *     frame   u32 bytes of the body | u8 kind | body
 *     header  JSON; first
 *     schema  JSON
 *     host    u32 bytes of the JSON | JSON | values of the newest report | f64 timestamp, fingerprint, index
 *     end     empty; last
 *
 * samples/sample-frames.ts describes the frames `series` and `metadata`.
 */
import { Fault } from '@ringwatch/kernel';
import { readLabels } from '@ringwatch/metrics';
import type { SavedSeriesDeletions } from './deletion/series-deletions.ts';
import type { PartitionSettings, Watermark } from './entry.ts';
import { newHost, setLatestSchema, type HostRecord } from './host.ts';
import { PartitionState, type DeletedHost } from './partition-state.ts';
import { HostPast, type SavedPast } from './past/host-past.ts';
import { beginPast } from './past/record-past.ts';
import type { SampleStep } from './samples/active-series.ts';
import { metadataBodies, readMetadata, readSeries, seriesBody } from './samples/sample-frames.ts';
import type { SavedCatalogue } from './shared-catalogue.ts';
import { StorageRoutes, type RoutePeriod } from './storage-routes.ts';
import type { KnownSchema } from './schema-table.ts';
import { SAVED_BYTES, Timeline } from './timeline.ts';
import type { AppliedRetention } from './applied-retention.ts';
import type { PartitionSwitch } from './store-switch.ts';

const VERSION = 2;
/** Written only once the partition has had samples or metadata, so that older builds can read all others. */
const VERSION_WITH_SAMPLES = 3;
/** Written only once the partition has had a series deletion or a bucket. Older builds ignore both. */
const VERSION_WITH_DELETIONS = 4;
const FRAME_HEADER_BYTES = 5;
const KINDS = ['header', 'schema', 'host', 'end', 'series', 'metadata'] as const;
type Kind = (typeof KINDS)[number];
/** A part is yielded once it reaches this size, which takes less than a millisecond. */
const PART_BYTES = 64 * 1024;

interface Header {
  readonly version: number;
  readonly appliedIndex: number;
  readonly firstIndex: number;
  readonly timeMs: number;
  readonly conflicts: number;
  readonly newHosts: PartitionState['newHosts'];
  readonly settings: PartitionSettings;
  readonly targets: readonly Watermark[];
  readonly forgotten: readonly (readonly [hostId: string, index: number])[];
  /** Omitted if no client has deleted a host. */
  readonly deletions?: readonly DeletedHost[];
  /** Omitted if no routes were ever configured. */
  readonly routes?: readonly RoutePeriod[];
  /** Omitted if the partition has never had samples. */
  readonly sampleSteps?: readonly SampleStep[];
  /** Omitted if the partition has never had a series deletion. */
  readonly seriesDeletions?: SavedSeriesDeletions;
  /** Omitted if the partition has never used a shared bucket. */
  readonly catalogue?: SavedCatalogue;
  /** Omitted if no retention was ever applied. */
  readonly retentions?: readonly AppliedRetention[];
  /** Omitted unless the partition has switched from the embedded store to Redis. */
  readonly storeSwitch?: PartitionSwitch;
}

interface SavedHost {
  readonly hostId: string;
  readonly sinceIndex: number;
  readonly firstSeenMs: number;
  readonly lastSeenMs: number;
  readonly intervalMs: number;
  /** Labels in block encoding, as base64. */
  readonly labels?: string;
  readonly latestTimestamp?: number;
  readonly clockWentBackFrom?: number;
  readonly latestSchema?: string;
  readonly valueBytes: number;
  readonly schemaHour: number;
  readonly hourSchemas: readonly string[];
  /** The highest timestamp that was trimmed. */
  readonly forgotten?: number;
  readonly retirement?: HostRecord['retirement'];
  /** Omitted for a host without reports, and before cluster version 12. Older builds ignore it. */
  readonly past?: SavedPast;
}

/**
 * Yields a snapshot of the state as of the first iteration, in parts. Entries may be applied between
 * iterations. Only one snapshot of a state may be in progress; ending the iteration early abandons it.
 */
export function* writeSnapshot(
  state: PartitionState,
  partBytes = PART_BYTES,
): Generator<Buffer, void, undefined> {
  const { appliedIndex, firstIndex } = state;
  const metadata = [...state.metadata.values()];
  const schemas = Array.from(state.schemas.values(), ({ hash, keys, lastIndex }) => ({
    hash,
    keys,
    lastIndex,
  }));
  /** Filled incrementally: listing all hosts up front would exceed the time budget of one part. */
  const written = new Set<HostRecord>();
  const frames = frame('header', json(headerOf(state)));
  /**
   * Hosts that changed while schemas were being written. They must follow the schemas that they reference.
   */
  const early: Buffer[] = [];
  let bytes = 0;
  const add = (kind: Kind, body: Buffer, to = frames): void => {
    to.push(...frame(kind, body));
    bytes += body.length;
  };
  const drainFrames = (): Buffer => {
    bytes = 0;
    return Buffer.concat(frames.splice(0));
  };
  const writeHost = (host: HostRecord, to?: Buffer[]): void => {
    if (host.sinceIndex > appliedIndex || written.has(host)) return;
    written.add(host);
    add('host', hostBody(host, firstIndex, appliedIndex), to);
    const series = seriesBody(state, host, appliedIndex);
    if (series !== undefined) add('series', series, to);
  };
  state.beforeChange = (host) => writeHost(host, early);
  try {
    for (const schema of schemas) {
      add('schema', json(schema));
      if (bytes >= partBytes) yield drainFrames();
    }
    frames.push(...early);
    state.beforeChange = (host) => writeHost(host);
    for (const host of state.hosts.values()) {
      writeHost(host);
      if (bytes >= partBytes) yield drainFrames();
    }
    for (const body of metadataBodies(metadata)) {
      add('metadata', body);
      if (bytes >= partBytes) yield drainFrames();
    }
    add('end', Buffer.alloc(0));
    yield drainFrames();
  } finally {
    state.beforeChange = undefined;
  }
}

function headerOf(state: PartitionState): Header {
  const { appliedIndex, firstIndex, timeMs, conflicts, newHosts, settings } = state;
  const [targets, forgotten] = [[...state.targets.values()], [...state.forgotten]];
  const { steps } = state.series;
  const seriesDeletions = state.seriesDeletions.save();
  const catalogue = state.catalogue.save();
  const { appliedRetentions: retentions, storeSwitch } = state;
  const version = steps.length > 0 || state.metadata.size > 0 ? VERSION_WITH_SAMPLES : VERSION;
  return {
    version: seriesDeletions === undefined && catalogue === undefined ? version : VERSION_WITH_DELETIONS,
    appliedIndex,
    firstIndex,
    timeMs,
    conflicts,
    newHosts: { ...newHosts },
    settings,
    targets,
    forgotten,
    ...(state.deletions.length > 0 && { deletions: state.deletions }),
    ...(state.routes.periods.some(({ routes, layout }) => routes.length > 0 || layout) && {
      routes: state.routes.periods,
    }),
    ...(steps.length > 0 && { sampleSteps: steps }),
    ...(seriesDeletions && { seriesDeletions }),
    ...(catalogue && { catalogue }),
    ...(retentions.length > 0 && { retentions }),
    ...(storeSwitch && { storeSwitch }),
  };
}

function frame(kind: Kind, body: Buffer): Buffer[] {
  const header = Buffer.alloc(FRAME_HEADER_BYTES);
  header.writeUInt32LE(body.length, 0);
  header.writeUInt8(KINDS.indexOf(kind), 4);
  return [header, body];
}

function json(value: object): Buffer {
  return Buffer.from(JSON.stringify(value));
}

function hostBody(host: HostRecord, firstIndex: number, appliedIndex: number): Buffer {
  const { timeline, labelBytes, latestSchema, latestTimestamp, latestValues } = host;
  timeline.forgetBefore(firstIndex, appliedIndex);
  const saved: SavedHost = {
    hostId: host.hostId,
    sinceIndex: host.sinceIndex,
    firstSeenMs: host.firstSeenMs,
    lastSeenMs: host.lastSeenMs,
    intervalMs: host.intervalMs,
    valueBytes: latestValues.length,
    schemaHour: host.schemaHour,
    hourSchemas: host.hourSchemas,
    ...(labelBytes && { labels: labelBytes.toString('base64') }),
    ...(latestSchema && { latestSchema: latestSchema.hash, latestTimestamp, past: host.past.save() }),
    ...(host.clockWentBackFrom !== undefined && { clockWentBackFrom: host.clockWentBackFrom }),
    ...(timeline.forgotten > Number.NEGATIVE_INFINITY && { forgotten: timeline.forgotten }),
    ...(host.retirement && { retirement: host.retirement }),
  };
  const head = json(saved);
  const body = Buffer.allocUnsafe(4 + head.length + latestValues.length + timeline.length * SAVED_BYTES);
  let at = body.writeUInt32LE(head.length, 0);
  at += head.copy(body, at);
  at += latestValues.copy(body, at);
  timeline.save(body, at, appliedIndex);
  return body;
}

/** Restores a state from snapshot parts of any length. */
export class SnapshotReader {
  #rest = Buffer.alloc(0);
  #state: PartitionState | undefined;
  #ended = false;

  /** @throws {Fault} `unimplemented` for an unknown version, `data_loss` for a corrupt snapshot. */
  push(part: Buffer): void {
    this.#rest = Buffer.concat([this.#rest, part]);
    let at = 0;
    while (this.#rest.length >= at + FRAME_HEADER_BYTES) {
      const end = at + FRAME_HEADER_BYTES + this.#rest.readUInt32LE(at);
      if (end > this.#rest.length) break;
      this.#readFrame(KINDS[this.#rest.readUInt8(at + 4)], this.#rest.subarray(at + FRAME_HEADER_BYTES, end));
      at = end;
    }
    this.#rest = Buffer.from(this.#rest.subarray(at));
  }

  /** Returns the state after the last part. @throws {Fault} `data_loss` if the snapshot is incomplete. */
  end(): PartitionState {
    if (this.#state === undefined || !this.#ended || this.#rest.length > 0) throw corrupt('it is incomplete');
    return this.#state;
  }

  #readFrame(kind: Kind | undefined, body: Buffer): void {
    if (kind === undefined || this.#ended || (kind === 'header') !== (this.#state === undefined)) {
      throw corrupt('its frames are out of order');
    }
    try {
      if (kind === 'header') this.#state = stateOf(JSON.parse(body.toString()) as Header);
      else if (kind === 'schema')
        this.#state?.schemas.restore({ ...(JSON.parse(body.toString()) as KnownSchema), hosts: 0 });
      else if (kind === 'host') readHost(this.#state as PartitionState, body);
      else if (kind === 'series') readSeries(this.#state as PartitionState, body);
      else if (kind === 'metadata') readMetadata(this.#state as PartitionState, body);
      else this.#ended = true;
    } catch (error) {
      if (error instanceof Fault) throw error;
      throw corrupt(`a frame of kind ${kind} cannot be read`, error);
    }
  }
}

function stateOf(header: Header): PartitionState {
  if (![VERSION, VERSION_WITH_SAMPLES, VERSION_WITH_DELETIONS].includes(header.version)) {
    throw new Fault(
      'unimplemented',
      `cannot read a partition snapshot of version ${header.version}: ` +
        `this build reads versions ${VERSION} to ${VERSION_WITH_DELETIONS}`,
    );
  }
  const state = new PartitionState(header.settings);
  state.settings = header.settings;
  const { appliedIndex, firstIndex, timeMs, conflicts, newHosts } = header;
  Object.assign(state, { appliedIndex, firstIndex, timeMs, conflicts, newHosts });
  for (const watermark of header.targets) state.targets.set(watermark.target, watermark);
  for (const [hostId, index] of header.forgotten) state.forgotten.set(hostId, index);
  state.deletions = header.deletions ?? [];
  state.routes = new StorageRoutes(header.routes);
  state.routes.sealing = header.settings.storage?.sealing ?? [];
  state.series.steps = [...(header.sampleSteps ?? [])];
  if (header.seriesDeletions !== undefined) state.seriesDeletions.restore(header.seriesDeletions);
  Object.assign(state.catalogue, header.catalogue);
  state.appliedRetentions = header.retentions ?? [];
  state.storeSwitch = header.storeSwitch;
  return state;
}

function readHost(state: PartitionState, body: Buffer): void {
  const headEnd = 4 + body.readUInt32LE(0);
  const saved = JSON.parse(body.toString('utf8', 4, headEnd)) as SavedHost;
  const host = state.hosts.add(newHost(saved.hostId, saved.firstSeenMs, saved.sinceIndex));
  const { lastSeenMs, intervalMs, clockWentBackFrom, schemaHour, valueBytes } = saved;
  Object.assign(host, {
    lastSeenMs,
    intervalMs,
    clockWentBackFrom,
    schemaHour,
    hourSchemas: [...saved.hourSchemas],
    retirement: saved.retirement,
  });
  if (saved.labels !== undefined) host.labelBytes = Buffer.from(saved.labels, 'base64');
  host.labels = host.labelBytes && readLabels(host.labelBytes);
  if (saved.latestSchema !== undefined) {
    setLatestSchema(host, state.schemas.get(saved.latestSchema));
    host.latestTimestamp = saved.latestTimestamp as number;
  }
  if (saved.past === undefined) beginPast(host);
  else host.past = HostPast.restore(saved.past);
  const timelineAt = headEnd + valueBytes;
  host.latestValues = Buffer.from(body.subarray(headEnd, timelineAt));
  const forgotten = saved.forgotten ?? Number.NEGATIVE_INFINITY;
  host.timeline = Timeline.restore(body.subarray(timelineAt), forgotten, state.appliedIndex);
}

function corrupt(why: string, cause?: unknown): Fault {
  return new Fault('data_loss', `the partition snapshot is corrupt: ${why}`, { cause });
}
