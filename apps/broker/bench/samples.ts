/**
 * The workload of every server in the benchmark: 10,000 hosts with 50 series each, 100 hosts per request. A
 * request is encoded once, and only its timestamps and values are replaced for each send. This keeps the
 * client cheap, because it shares the machine with the server. All hosts replay the same synthetic history,
 * each from a different row.
 */
import { Batch } from '@ringwatch/contracts';
import { Block, encodeBlock, type Report } from '@ringwatch/metrics';
import { madeUpReports, madeUpSchema, METRICS } from '@ringwatch/metrics/fake';
import { patchedRequest } from './remote-write-request.ts';

export { METRICS };
export const HOSTS = 10_000;
export const REPORTS_PER_REQUEST = 100;

const ROWS = 10_000;
const schema = madeUpSchema;
const HISTORY = madeUpReports({ host: 0, start: 0, rows: ROWS, stepSeconds: 1 }).map(({ values }) => values);

/** One report for each of 100 hosts. It must not change while it is in flight. */
export interface ReportRequest {
  readonly bytes: Buffer;
  /** The index of the broker that leads the partitions of all its hosts, if there is one. */
  readonly broker?: number;
  /** Replaces the timestamps and values with those of the next reports. */
  advance(timeMs: number): void;
}

export interface PushRequest extends ReportRequest {
  /** Returns the reports sent so far for the host at index `place`, oldest first. */
  sentBy(place: number): {
    readonly hostId: string;
    readonly reports: readonly Pick<Report, 'timestamp' | 'values'>[];
  };
}

/** Generates the values of each host's next report, by its index in the request. */
function valuesOf(sequence: number): () => (place: number) => Buffer {
  let row = sequence * REPORTS_PER_REQUEST;
  return () => {
    row++;
    return (place) => HISTORY[(row + place) % ROWS] as Buffer;
  };
}

/** Returns ringwatch batches. A batch's sequence number is its index in the list. */
export function pushRequests(hosts = HOSTS, name?: string): PushRequest[] {
  return hostGroups(hosts, name).map(pushRequest);
}

/** Returns batches that are split by leader, as `IngestStream` sends them. Incomplete batches are omitted. */
export function directRequests(leaderOf: (hostId: string) => number): PushRequest[] {
  const open = new Map<number, string[]>();
  const requests: PushRequest[] = [];
  for (const hostId of hostGroups(HOSTS).flat()) {
    const broker = leaderOf(hostId);
    const hostIds = [...(open.get(broker) ?? []), hostId];
    const isFull = hostIds.length === REPORTS_PER_REQUEST;
    if (isFull) requests.push({ ...pushRequest(hostIds, requests.length), broker });
    open.set(broker, isFull ? [] : hostIds);
  }
  return requests;
}

/** Requests of Prometheus' remote write protocol 0.1.0, for the first `hosts` hosts. */
export function remoteWriteRequests(hosts: number): ReportRequest[] {
  return hostGroups(hosts).map(remoteWriteRequest);
}

function hostGroups(hosts: number, name = 'bench-host'): string[][] {
  return Array.from({ length: hosts / REPORTS_PER_REQUEST }, (_, n) =>
    Array.from({ length: REPORTS_PER_REQUEST }, (_, i) => `${name}-${n * REPORTS_PER_REQUEST + i}`),
  );
}

function pushRequest(hostIds: readonly string[], sequence: number): PushRequest {
  const values = HISTORY[0] as Buffer;
  const reports = hostIds.map((hostId): Report => {
    return { hostId, timestamp: 0, intervalMs: 10_000, labels: undefined, schema, values, late: false };
  });
  const encoded = encodeBlock(reports, () => false);
  const bytes = Buffer.from(Batch.encode({ sequence, schemas: [], reports: [], block: encoded }).finish());
  const block = new Block(bytes.subarray(bytes.length - encoded.length)); // The message's last field.
  const records: number[] = [];
  for (let at = block.start; at < block.end; at = block.next(at)) records.push(at);
  const next = valuesOf(sequence);
  const timesMs: number[] = [];
  const advance = (timeMs: number): void => {
    timesMs.push(timeMs);
    const valuesAt = next();
    for (const [place, at] of records.entries()) {
      block.bytes.writeDoubleLE(timeMs / 1_000, at + 16);
      valuesAt(place).copy(block.bytes, block.valuesAt(at));
    }
  };
  const sentBy: PushRequest['sentBy'] = (place) => {
    const again = valuesOf(sequence);
    const sent = timesMs.map((timeMs) => ({ timestamp: timeMs / 1_000, values: again()(place) }));
    return { hostId: hostIds[place] as string, reports: sent };
  };
  return { bytes, advance, sentBy };
}

function remoteWriteRequest(hostIds: readonly string[], sequence: number): ReportRequest {
  const series = hostIds.flatMap((host) => schema.keys.map((key, i) => ({ __name__: nameOf(key, i), host })));
  const next = valuesOf(sequence);
  return patchedRequest(series, () => {
    const valuesAt = next();
    return (n) => valuesAt(Math.floor(n / METRICS)).readDoubleLE((n % METRICS) * 8);
  });
}

/** A name without labels. */
function nameOf(key: string, i: number): string {
  return `${key.replace(/\{.*/, '')}_${i}`;
}
