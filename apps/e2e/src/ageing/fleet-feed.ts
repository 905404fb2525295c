/** Sends the history of a model fleet to a broker, in the order of time. */
import type { ChildApp } from '@ringwatch/testing';
import { request } from '../json-request.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import {
  HOUR_MS,
  MINUTE_MS,
  toQueryLabels,
  type FleetModel,
  type ModelSeries,
  type RangeMs,
} from './fleet-model.ts';

/** A request of reports stays below the default limits of 1,000 reports and 1 MiB. */
const REQUEST_MAX = { reports: 500, values: 15_000 };

export interface ModelReport {
  readonly hostId: string;
  /** Unix seconds. */
  readonly timestamp: number;
  readonly intervalMs: number;
  readonly metrics: Record<string, number>;
}

export class FleetFeed {
  readonly model: FleetModel;
  #endMs: number;

  constructor(model: FleetModel) {
    this.model = model;
    this.#endMs = model.startMs;
  }

  /** The time of which all data is acknowledged. */
  get sent(): RangeMs {
    return { startMs: this.model.startMs, endMs: this.#endMs };
  }

  /** @throws if the broker refuses any data. The next call repeats the failed hour. */
  async sendUntil({ http }: Pick<ChildApp, 'http'>, untilMs: number): Promise<void> {
    while (this.#endMs < untilMs) {
      const endMs = Math.min(untilMs, this.#endMs + HOUR_MS);
      const series = this.model.select({ startMs: this.#endMs, endMs });
      await sendReports(http, toReports(series));
      await sendSamples(http, series);
      this.#endMs = endMs;
    }
  }
}

/** Returns the reports that hold the reported series, sorted by time. */
export function toReports(all: readonly ModelSeries[]): ModelReport[] {
  const reports = new Map<string, ModelReport>();
  for (const { origin, hostId, name, labels, timesMs, values } of all) {
    if (origin !== 'reported') continue;
    const pairs = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
    const key = pairs.length === 0 ? name : `${name}{${pairs.join()}}`;
    for (const [i, timeMs] of timesMs.entries()) {
      const id = `${hostId} ${timeMs}`;
      const report = reports.get(id) ?? {
        hostId,
        timestamp: timeMs / 1_000,
        intervalMs: MINUTE_MS,
        metrics: {},
      };
      report.metrics[key] = values[i] as number;
      reports.set(id, report);
    }
  }
  return [...reports.values()].sort((a, b) => a.timestamp - b.timestamp);
}

async function sendReports(http: string, reports: ModelReport[]): Promise<void> {
  const width = Object.keys(reports[0]?.metrics ?? {}).length;
  const size = Math.min(REQUEST_MAX.reports, Math.floor(REQUEST_MAX.values / width));
  while (reports.length > 0) {
    const batch = reports.splice(0, size);
    const outcome = (await request(`${http}/api/v1/reports`, 'POST', batch)) as Record<string, number>;
    const { accepted = 0, duplicates = 0, late = 0 } = outcome;
    if (accepted + duplicates + late !== batch.length)
      throw new Error(`${http} did not store ${batch.length} reports: ${JSON.stringify(outcome)}`);
  }
}

async function sendSamples(http: string, all: readonly ModelSeries[]): Promise<void> {
  const imported = all.filter(({ origin }) => origin === 'imported');
  const series = imported.map((one) => ({ ...one, labels: { __name__: one.name, ...toQueryLabels(one) } }));
  if (series.length > 0) await remoteWrite(http, encodeWriteRequest(series));
}
