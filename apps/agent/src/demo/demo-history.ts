/**
 * Generates and sends the history of synthetic hosts, so that long ranges have data right after the start.
 *
 * 1. The newest reports are sent first, because most views show the last minutes.
 * 2. One batch is in flight, followed by a pause as long as its round trip, so live reports keep priority.
 * 3. A host that has a report in the range gets no history. Two runs would interleave their counters.
 * 4. Counters reset where the history ends and the live reports begin. Gauges continue.
 */
import { ReportBuilder } from '@ringwatch/host-collector';
import { sleep, type Clock } from '@ringwatch/kernel';
import { isCounter, metricName, type Report } from '@ringwatch/metrics';
import type { ReportSink } from '@ringwatch/shipping';
import { DemoHost } from './demo-host.ts';

/** The seconds between reports by age. Each interval gives unbroken lines in a chart of that range. */
const RESOLUTIONS = [
  { ageSeconds: 900, intervalSeconds: 2 },
  { ageSeconds: 3_600, intervalSeconds: 10 },
  { ageSeconds: Infinity, intervalSeconds: 60 },
] as const;
const BATCH_REPORTS = 1_000;
/** Maximum concurrent queries for stored reports. */
const LOOKUPS_MAX = 4;
/** Allowance for the delivery of a batch, and for a broker's clock. */
const AGE_MARGIN_MS = 60_000;
/** The final values of counters. They exceed any increase in a day, so no counter is negative. */
const FINAL_SECONDS = 100_000;
const FINAL_BYTES = 2e13;

export interface DemoHistoryOptions {
  readonly hosts: number;
  /** The range to fill, in Unix seconds. `end` is exclusive. */
  readonly start: number;
  readonly end: number;
  /** The brokers' limit for the age of a report. Reports that pass it while they wait are skipped. */
  readonly ageMaxMs: number;
  readonly sink: ReportSink;
  readonly clock: Clock;
  /** Resolves to true if the host has a stored report in the range. */
  hasReports(hostId: string): Promise<boolean>;
}

/** Sends the history until it is complete or `signal` aborts. @returns the number of refused reports. */
export async function sendDemoHistory(options: DemoHistoryOptions, signal: AbortSignal): Promise<number> {
  const { start, end, sink, clock } = options;
  const hosts: DemoHost[] = [];
  for (let done = 0; done < options.hosts && !signal.aborted; done += LOOKUPS_MAX) {
    const length = Math.min(LOOKUPS_MAX, options.hosts - done);
    const some = Array.from({ length }, (_, i) => new DemoHost(done + i + 1, 'backwards'));
    const known = await Promise.all(some.map(({ id }) => options.hasReports(id)));
    hosts.push(...some.filter((_, i) => !known[i]));
  }
  let refused = 0;
  for (const batch of batchesOf(historyOf(hosts, start, end))) {
    const oldest = (clock.nowMs() - options.ageMaxMs + AGE_MARGIN_MS) / 1_000;
    const reports = batch.filter(({ timestamp }) => timestamp >= oldest);
    if (signal.aborted || reports.length === 0) break;
    const sentMs = clock.monotonicMs();
    refused += (await sink.send(reports)).refusals.length;
    await sleep(clock, Math.ceil(clock.monotonicMs() - sentMs), signal);
  }
  return refused;
}

/** Yields the reports newest first. Each host runs backwards in time, so its counters count down. */
function* historyOf(hosts: readonly DemoHost[], start: number, end: number): Generator<Report> {
  const sources = hosts.map((host) => {
    return { host, builder: new ReportBuilder({ hostId: host.id, labels: host.labels, intervalMs: 0 }) };
  });
  let later = end - 1 + RESOLUTIONS[0].intervalSeconds; // The newest report is one second before `end`.
  for (const { ageSeconds, intervalSeconds } of RESOLUTIONS) {
    const oldest = Math.max(start, end - ageSeconds);
    for (let timestamp = later - intervalSeconds; timestamp >= oldest; timestamp -= intervalSeconds) {
      for (const { host, builder } of sources) {
        const report = builder.build(timestamp, countedDown(host.advance(later - timestamp)));
        yield { ...report, intervalMs: intervalSeconds * 1_000 };
      }
      later = timestamp;
    }
  }
}

function countedDown(values: ReadonlyMap<string, number>): ReadonlyMap<string, number> {
  const result = new Map(values);
  for (const [key, value] of values) {
    if (!isCounter(key)) continue;
    const isTime = metricName(key).endsWith('_seconds_total');
    result.set(key, isTime ? Math.round((FINAL_SECONDS - value) * 100) / 100 : FINAL_BYTES - value);
  }
  return result;
}

function* batchesOf(reports: Iterable<Report>): Generator<readonly Report[]> {
  let batch: Report[] = [];
  for (const report of reports) {
    if (batch.push(report) < BATCH_REPORTS) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}
