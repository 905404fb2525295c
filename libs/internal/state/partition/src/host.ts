/**
 * The state of one host: its latest report and the time at which the leader last heard from it.
 *
 * 1. A report becomes the latest if its timestamp is newer than the current latest, or if the current latest
 *    is ahead of the leader's time (the host's clock went back). For equal timestamps the first content wins,
 *    even after that report was trimmed from the log.
 * 2. The latest record is copied into the host's own buffer, so that an idle host does not pin a log entry in
 *    memory.
 */
import { isFromFuture, SKEW_MS_MAX } from '@ringwatch/kernel';
import { readLabels, type Block, type Labels, type Report } from '@ringwatch/metrics';
import { recordArrival, runningAtMs, type OldArrivals } from './liveness.ts';
import { HostPast } from './past/host-past.ts';
import { DOWN_INTERVALS, UNSTATED_INTERVAL_MS } from './past/report-runs.ts';
import type { KnownSchema } from './schema-table.ts';
import { Timeline } from './timeline.ts';

export type HostStatus = 'online' | 'late' | 'offline';
/** `other` is any source of series that is not a machine, such as a pod, a probe or a job. */
export type HostKind = 'machine' | 'other';

const LATE_AFTER_INTERVALS = 1.5;
/** Tolerated clock skew. Within it, an out-of-order report counts as an older report, not a clock jump. */
const CLOCK_SLACK_MS = 1_000;
/** After this much silence of its agent, a machine has the status of its node exporter. */
export const AGENT_SILENCE_MS_MAX = 86_400_000;

/** The times of a host's imported samples, in Unix milliseconds. */
export interface HostSampleTimes {
  /** The oldest and newest timestamps of any sample. */
  firstMs: number;
  lastMs: number;
  /** When samples last showed that the host was running, or 0 if they never did. */
  aliveMs: number;
  /** When the host's last report arrived, if it has reports. Samples also advance `lastSeenMs`. */
  reportedMs: number;
  /** True while the host has no data except results of rules. Such a host is not listed. */
  isDerived: boolean;
  /**
   * Set once a series of the host may have had the label `host_name`, so `instance` does not prove the host.
   */
  hasHostName?: true;
  /** Set once the host has had a series that identifies a machine. */
  isMachine?: true;
  /** The values of `firstMs` and `lastMs` when a series deletion covered them. Those samples may be gone. */
  deletedFirstMs?: number;
  deletedLastMs?: number;
  /** When a restore or an import last sent the oldest sample again. */
  firstResentMs?: number;
}

/** All times are Unix milliseconds. retirement.ts has the rules. */
interface Retirement {
  readonly by: string;
  /** The leader's time. */
  readonly atMs: number;
  /** The same moment on the sender's clock. */
  readonly untilMs: number;
  /** An arrival of data that is dated up to `untilMs`. */
  readonly arrival?: { readonly seenMs: number; readonly datedMs: number };
}

export interface HostRecord {
  readonly hostId: string;
  /** Index of the entry that created this record. It distinguishes a deleted host from its successor. */
  readonly sinceIndex: number;
  readonly firstSeenMs: number;
  lastSeenMs: number;
  intervalMs: number;
  /** Labels in block encoding. Undefined until the host reports labels. */
  labelBytes: Buffer | undefined;
  /** The same labels. The object is replaced and never modified. */
  labels: Labels | undefined;
  latestTimestamp: number;
  /** The highest timestamp seen before the host's clock went back. Cleared once reports pass it again. */
  clockWentBackFrom: number | undefined;
  latestSchema: KnownSchema | undefined;
  latestValues: Buffer;
  /** The hour (since the epoch) that {@link HostRecord.hourSchemas} covers. */
  schemaHour: number;
  /** Hashes of the schemas that the host used in that hour, plus the last schema it used before. */
  hourSchemas: string[];
  timeline: Timeline;
  past: HostPast;
  /** Undefined until the host has samples. */
  samples?: HostSampleTimes | undefined;
  /** Undefined unless the host is retired. */
  retirement?: Retirement | undefined;
  /** Not replicated; see liveness.ts. */
  oldArrivals?: OldArrivals | undefined;
}

export function newHost(hostId: string, seenMs: number, index: number): HostRecord {
  return {
    hostId,
    sinceIndex: index,
    firstSeenMs: seenMs,
    lastSeenMs: seenMs,
    intervalMs: 0,
    labelBytes: undefined,
    labels: undefined,
    latestTimestamp: Number.NEGATIVE_INFINITY,
    clockWentBackFrom: undefined,
    latestSchema: undefined,
    latestValues: Buffer.alloc(0),
    schemaHour: 0,
    hourSchemas: [],
    timeline: new Timeline(),
    past: new HostPast(),
    samples: undefined,
    retirement: undefined,
    oldArrivals: undefined,
  };
}

interface ObservedRecord {
  readonly block: Block;
  readonly at: number;
  readonly schema: KnownSchema;
  /** See {@link readRecordLabels}. */
  readonly labels: Labels | undefined;
}

/** Hot path. Returns the labels of the record at offset `at`: the host's own object, if they are equal. */
export function readRecordLabels(host: HostRecord, block: Block, at: number): Labels | undefined {
  if (!block.hasLabelsAt(at)) return undefined;
  const start = block.labelsAt(at);
  const end = start + block.labelBytesAt(at);
  const isEqual = host.labelBytes?.compare(block.bytes, start, end) === 0;
  return isEqual ? host.labels : readLabels(block.bytes.subarray(start, end));
}

/**
 * Updates the host from the record at offset `at`. `seenMs` is the leader's time. A late report never counts
 * as a clock jump.
 * @returns true if the host's labels changed.
 */
export function observe(
  host: HostRecord,
  { block, at, schema, labels }: ObservedRecord,
  seenMs: number,
  isLate: boolean,
): boolean {
  const timestamp = block.timestampAt(at);
  host.lastSeenMs = Math.max(host.lastSeenMs, seenMs);
  if (host.samples !== undefined) {
    host.samples.reportedMs = host.lastSeenMs;
    host.samples.isDerived = false;
  }
  recordArrival(host, timestamp);
  host.intervalMs = block.intervalMsAt(at) || host.intervalMs;
  const clockWentBack = !isLate && host.latestTimestamp * 1_000 > seenMs + CLOCK_SLACK_MS;
  if (timestamp <= host.latestTimestamp && !clockWentBack) return false;
  const valuesAt = block.valuesAt(at);
  const isRelabelled = labels !== undefined && labels !== host.labels;
  if (isRelabelled) {
    const start = block.labelsAt(at);
    host.labelBytes = copyInto(host.labelBytes, block.bytes, start, start + block.labelBytesAt(at));
    host.labels = labels;
  }
  const from = clockWentBack ? host.latestTimestamp : Number.NEGATIVE_INFINITY;
  const furthest = Math.max(host.clockWentBackFrom ?? Number.NEGATIVE_INFINITY, from);
  host.clockWentBackFrom = furthest > timestamp ? furthest : undefined;
  host.latestTimestamp = timestamp;
  setLatestSchema(host, schema);
  host.latestValues = copyInto(host.latestValues, block.bytes, valuesAt, block.next(at));
  return isRelabelled;
}

/**
 * Returns whether a report is current and new, and would be late only because a report from the future was
 * trimmed. `seenMs` is the leader's time.
 */
export function followsCorrection(host: HostRecord, timestamp: number, seenMs: number): boolean {
  if (!isFromFuture(host.timeline.forgotten * 1_000, seenMs)) return false;
  if (Math.abs(timestamp * 1_000 - seenMs) > SKEW_MS_MAX) return false;
  return timestamp > host.latestTimestamp || isFromFuture(host.latestTimestamp * 1_000, seenMs);
}

/** Moves the times at which the host was seen back to `timeMs`, after the clock was set back. */
export function clampTimes(host: HostRecord, timeMs: number): void {
  const { samples } = host;
  host.lastSeenMs = Math.min(host.lastSeenMs, timeMs);
  if (samples === undefined) return;
  samples.aliveMs = Math.min(samples.aliveMs, timeMs);
  samples.reportedMs = Math.min(samples.reportedMs, timeMs);
}

/** Copies the bytes from `start` to `end` into `own`, or into a new buffer if the length differs. */
function copyInto(own: Buffer | undefined, bytes: Buffer, start: number, end: number): Buffer {
  const target = own?.length === end - start ? own : Buffer.allocUnsafeSlow(end - start);
  bytes.copy(target, 0, start, end);
  return target;
}

/** Sets the host's latest schema and updates the reference counts that keep schemas from being trimmed. */
export function setLatestSchema(host: HostRecord, schema: KnownSchema | undefined): void {
  if (host.latestSchema === schema) return;
  if (host.latestSchema !== undefined) host.latestSchema.hosts--;
  if (schema !== undefined) schema.hosts++;
  host.latestSchema = schema;
}

/** Returns the host's reporting interval in milliseconds: the stated or learned interval, or one minute. */
export function intervalOf(host: HostRecord, unstatedMs = UNSTATED_INTERVAL_MS): number {
  return host.intervalMs || host.past.learnedMs || unstatedMs;
}

/** Returns a copy of the host's latest report, with the host's current labels. */
export function latestOf(host: HostRecord): Report | undefined {
  const { hostId, intervalMs, latestSchema: schema, latestTimestamp: timestamp } = host;
  if (schema === undefined) return undefined;
  const values = Buffer.from(host.latestValues);
  return { hostId, timestamp, intervalMs, labels: host.labels, schema, values, late: false };
}

/**
 * A host is online up to 1.5 intervals after its last report, then late, and offline from 3 intervals on.
 * `unstatedMs` is the interval of a host without a known one, and of samples. A host with
 * both reports and samples has the status of its reports, until they have been silent for a day.
 */
export function statusOf(host: HostRecord, nowMs: number, unstatedMs = UNSTATED_INTERVAL_MS): HostStatus {
  const silentMs = nowMs - runningAtMs(host);
  const ofReports = silentMs / intervalOf(host, unstatedMs);
  const ofSamples = (nowMs - (host.samples?.aliveMs ?? Number.NEGATIVE_INFINITY)) / unstatedMs;
  const intervals = silentMs < AGENT_SILENCE_MS_MAX ? ofReports : Math.min(ofReports, ofSamples);
  if (intervals >= DOWN_INTERVALS) return 'offline';
  if (intervals <= LATE_AFTER_INTERVALS) return 'online';
  return hasOnlyFailedScrapes(host) ? 'offline' : 'late';
}

/**
 * Whether all data of the host was old when it arrived, as in an import of a file. A sender that states an
 * interval is expected to continue, even if its reports were restored.
 */
export function wasNeverOnline(host: HostRecord): boolean {
  if (host.latestSchema === undefined || host.intervalMs > 0) return false;
  return Math.max(runningAtMs(host), host.samples?.aliveMs ?? 0) < host.firstSeenMs;
}

/** Failed scrapes advance both the arrival and the newest timestamp, and not `aliveMs`. */
function hasOnlyFailedScrapes({ latestSchema, lastSeenMs, samples }: HostRecord): boolean {
  if (latestSchema !== undefined || samples === undefined) return false;
  return Math.min(lastSeenMs, samples.lastMs) > samples.aliveMs;
}

export function hasReports({ samples, latestSchema }: HostRecord): boolean {
  return samples === undefined || latestSchema !== undefined;
}

export function kindOf(host: HostRecord): HostKind {
  return hasReports(host) || host.samples?.isMachine === true ? 'machine' : 'other';
}
