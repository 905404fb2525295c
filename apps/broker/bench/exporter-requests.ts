/** Remote write requests with the series and values of a real node exporter, repeated for many hosts. */
import { setTimeout as delay } from 'node:timers/promises';
import { parseSeriesKey } from '@ringwatch/metrics';
import { startNodeExporter } from '../../../tools/services/index.mjs';
import { patchedRequest, type SeriesLabels } from './remote-write-request.ts';
import { METRICS, REPORTS_PER_REQUEST, type ReportRequest } from './samples.ts';

/** The unit in which `offerLoad` counts. */
export const SAMPLES_PER_REQUEST = METRICS * REPORTS_PER_REQUEST;
const SCRAPE_EVERY_MS = 250;

export interface Recording {
  readonly keys: readonly string[];
  /** One row of values per scrape, in the order of the keys. */
  readonly rows: readonly (readonly number[])[];
}

/** Scrapes a node exporter, and keeps the series that all scrapes have. */
export async function recordExporter(scrapes: number): Promise<Recording> {
  const exporter = await startNodeExporter();
  if (exporter.reason !== undefined) throw new Error(exporter.reason);
  const scraped: Map<string, number>[] = [];
  try {
    while (scraped.length < scrapes) {
      const [response] = await Promise.all([fetch(`${exporter.url}/metrics`), delay(SCRAPE_EVERY_MS)]);
      const lines = (await response.text()).split('\n').filter((line) => /^\w/.test(line));
      const split = lines.map((line) => [line, line.lastIndexOf(' ')] as const);
      scraped.push(new Map(split.map(([line, at]) => [line.slice(0, at), Number(line.slice(at))])));
    }
  } finally {
    await exporter.stop();
  }
  const keys = [...(scraped[0]?.keys() ?? [])].filter((key) => scraped.every((row) => row.has(key)));
  return { keys, rows: scraped.map((row) => keys.map((key) => row.get(key) as number)) };
}

/**
 * Returns requests that together have one sample of each of `series` series. Each send has the next scrape.
 */
export function exporterRequests({ keys, rows }: Recording, series: number): ReportRequest[] {
  const parsed = keys.map(parseSeriesKey);
  return Array.from({ length: series / SAMPLES_PER_REQUEST }, (_, request) => {
    const first = request * SAMPLES_PER_REQUEST;
    const labelSets = Array.from({ length: SAMPLES_PER_REQUEST }, (_, i): SeriesLabels => {
      const { name, labels } = parsed[(first + i) % keys.length] as (typeof parsed)[number];
      const instance = `node-${Math.floor((first + i) / keys.length)}.example.org:9100`;
      return { ...Object.fromEntries(labels), __name__: name, instance, job: 'node' };
    });
    let scrape = 0;
    return patchedRequest(labelSets, () => {
      const row = rows[scrape++ % rows.length] as readonly number[];
      return (i) => row[(first + i) % keys.length] as number;
    });
  });
}
