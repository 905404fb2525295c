/** A system with one broker, which receives a history while its clock leaps. */
import { mkdtempDisposableSync, readdirSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BrokerQueries } from '@ringwatch/broker-client';
import { onTestFinished, vi } from 'vitest';
import { FLUSH_LEAP_MS } from '../../ageing/aged-system.ts';
import type { RangeMs } from '../../ageing/fleet-model.ts';
import { LeapingClock } from '../../ageing/leaping-clock.ts';
import { clientCredentials } from '../../client-credentials.ts';
import { request } from '../../json-request.ts';
import { scrape } from '../../scrape.ts';
import { until } from '../../until.ts';
import { SHORT_LOG } from '../aged-cluster.ts';
import { BackupSystem, type BackupSystemOptions } from '../backup-system.ts';
import type { HostEvent, HostReport } from './history.ts';

const REQUEST_REPORTS_MAX = 500;
/** A log without reports still has its latest control entries. */
const CONTROL_BYTES_MAX = 16 * 1_024;
const FLUSH_WAIT_MS = 10_000;
/** After more leaps, the head would have dropped the start of an episode. */
const FLUSH_LEAPS_MAX = 4;
const NO_HEAD = '--query-head-bytes=0';

/** Returns the clock of all processes that the current test starts from now on. */
export function createClock(nowMs: number): LeapingClock {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-clock-'));
  const clock = new LeapingClock(folder.path, nowMs);
  for (const [name, value] of Object.entries(clock.env)) vi.stubEnv(name, value);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    folder.remove();
  });
  return clock;
}

/** Leaps until the broker has flushed and trimmed its log. */
export async function awaitEmptyLog(http: string, clock: LeapingClock): Promise<void> {
  const isEmpty = async (): Promise<boolean> => {
    const [bytes = Infinity] = await scrape(http, 'ringwatch_log_retained_bytes');
    return bytes < CONTROL_BYTES_MAX;
  };
  // A flusher that is busy during a leap sets its next deadline afterwards, and needs another leap.
  for (let leaps = 1; ; leaps++) {
    await clock.leapTo(clock.nowMs() + FLUSH_LEAP_MS);
    try {
      return await until('a trimmed log', isEmpty, { timeoutMs: leaps * FLUSH_WAIT_MS });
    } catch (error) {
      if (leaps === FLUSH_LEAPS_MAX) throw error;
    }
  }
}

export class HistorySystem {
  readonly system: BackupSystem;
  /** The events that the broker has acknowledged. */
  readonly received: HostEvent[] = [];

  private constructor(system: BackupSystem) {
    this.system = system;
  }

  static async start(options: BackupSystemOptions): Promise<HistorySystem> {
    return new HistorySystem(await BackupSystem.start({ ...options, flags: SHORT_LOG }));
  }

  /** Sends the events in the order of their times. @throws unless the broker stores all reports. */
  async send(events: readonly HostEvent[]): Promise<void> {
    let reports: HostReport[] = [];
    for (const event of events.toSorted((a, b) => a.timeMs - b.timeMs)) {
      if (event.kind === 'report') reports.push(event);
      if (event.kind === 'report' && reports.length < REQUEST_REPORTS_MAX) continue;
      await sendReports(this.system.first.http, reports);
      reports = [];
      if (event.kind === 'retirement') await this.#retire(event);
    }
    await sendReports(this.system.first.http, reports);
    this.received.push(...events);
  }

  /** As {@link send}, for reports of any age. */
  async backfill(events: readonly HostEvent[]): Promise<void> {
    const url = `${this.system.first.http}/api/v1/backup/restore-mode`;
    const sorted = events.toSorted((a, b) => a.timeMs - b.timeMs);
    for (let from = 0; from < sorted.length; from += REQUEST_REPORTS_MAX) {
      // The mode expires unless it is renewed.
      await request(url, 'PUT');
      await this.send(sorted.slice(from, from + REQUEST_REPORTS_MAX));
    }
    await request(url, 'DELETE');
  }

  async restart({ hasHead }: { readonly hasHead: boolean }): Promise<void> {
    const { cluster, first } = this.system;
    await first.stop();
    cluster.flags = [...cluster.flags.filter((flag) => flag !== NO_HEAD), ...(hasHead ? [] : [NO_HEAD])];
    const { http } = await cluster.restart(0);
    await until('a ready broker', async () => (await fetch(`${http}/readyz`)).ok);
  }

  /** Waits until only the store has the reports, and only the partitions' state has their past. */
  async awaitEmptyLog(clock: LeapingClock): Promise<void> {
    await awaitEmptyLog(this.system.first.http, clock);
  }

  /** Waits until a range of whole hours needs no report, because its late reports are summarised too. */
  async awaitSummaries({ startMs, endMs }: RangeMs): Promise<void> {
    const queries = this.#connect();
    const range = { start: startMs / 1_000, end: endMs / 1_000 };
    const query = {
      metric: 'load1',
      range,
      stepSeconds: 3_600,
      function: 'avg',
      together: 'sum',
      labels: {},
    };
    const isSummarised = async (): Promise<boolean> => {
      const { explanation = '' } = await queries.aggregateHosts({ ...query, explain: true });
      return (JSON.parse(explanation) as { samples: number }).samples === 0;
    };
    await until('the summaries', isSummarised, { intervalMs: 500 }).finally(() => queries.close());
  }

  /** Queries then read the raw blocks, until the broker has built the minute blocks again. */
  emptyMinuteBlocks(): void {
    const folder = join(this.system.cluster.folderOf(0), 'store/blocks');
    for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' }))
      if (name.includes('/minute_') && name.endsWith('.block')) truncateSync(join(folder, name));
  }

  #connect(): BrokerQueries {
    return new BrokerQueries({ brokers: [this.system.first.grpc], credentials: clientCredentials() });
  }

  async #retire({ hostId, timeMs }: HostEvent): Promise<void> {
    const queries = this.#connect();
    await queries.retireSelf({ hostId, stoppedMs: timeMs }).finally(() => queries.close());
  }
}

/** @throws unless the broker stores all reports. */
export async function sendReports(http: string, reports: readonly HostReport[]): Promise<void> {
  if (reports.length === 0) return;
  const body = reports.map(({ hostId, timeMs, intervalMs, labels, metrics }) => ({
    hostId,
    timestamp: timeMs / 1_000,
    intervalMs,
    labels,
    metrics,
  }));
  const outcome = (await request(`${http}/api/v1/reports`, 'POST', body)) as Record<string, number>;
  const { accepted = 0, late = 0 } = outcome;
  if (accepted + late !== reports.length)
    throw new Error(`${http} did not store ${reports.length} reports: ${JSON.stringify(outcome)}`);
}
