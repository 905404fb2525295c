/** Many targets with the same series, as remote_write requests. */
import { setTimeout as delay } from 'node:timers/promises';
import { isCounter, parseSeriesKey } from '@ringwatch/metrics';
import { startNodeExporter } from '../../../tools/services/index.mjs';
import type { ExportedSeries } from '../src/prometheus/machine-series.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { encodeWriteRequest } from '../src/prometheus/remote-write.ts';

export const SCRAPE_SECONDS = 15;
const RATE_SECONDS = 2;

export class ExporterFleet {
  readonly #targets: number;
  readonly #series: readonly ExportedSeries[];

  constructor(targets: number, series: readonly ExportedSeries[]) {
    this.#targets = targets;
    this.#series = series;
  }

  /** Uses the series of this machine's node exporter. Counters grow at their measured rates. */
  static async of(targets: number, job: string): Promise<ExporterFleet> {
    const exporter = await required(startNodeExporter());
    try {
      const before = await scrapeValues(exporter.port);
      await delay(RATE_SECONDS * 1_000);
      const after = await scrapeValues(exporter.port);
      // Counters have their scraped value a day ago, so they are never negative.
      const originMs = Date.now() - 86_400_000;
      const series = Array.from(after.set('up', 1), ([key, value]) => {
        const { name, labels } = parseSeriesKey(key);
        const perSecond = isCounter(key) ? (value - (before.get(key) ?? value)) / RATE_SECONDS : 0;
        const valueAt = (timeMs: number): number =>
          value + Math.round((perSecond * (timeMs - originMs)) / 10) / 100;
        return { labels: { ...Object.fromEntries(labels), __name__: name, job }, valueAt };
      });
      return new ExporterFleet(targets, series);
    } finally {
      await exporter.stop();
    }
  }

  /** One request per target, with its scrapes from `from` to before `to`, in Unix seconds. */
  *writeRequests(from: number, to: number): Generator<Buffer<ArrayBuffer>> {
    for (let target = 0; target < this.#targets; target++) {
      const timesMs: number[] = [];
      for (let time = from; time < to; time++)
        if ((time + target) % SCRAPE_SECONDS === 0) timesMs.push(time * 1_000 + (target % 1_000));
      if (timesMs.length === 0) continue;
      const series = this.#series.map(({ labels, valueAt }) => ({
        labels: { ...labels, instance: `node-${target}:9100` },
        timesMs,
        values: timesMs.map((timeMs) => valueAt(timeMs, target)),
      }));
      yield encodeWriteRequest(series);
    }
  }
}

export async function scrapeValues(port: number): Promise<Map<string, number>> {
  const response = await fetch(`http://127.0.0.1:${port}/metrics`);
  const samples = (await response.text()).matchAll(/^([^#\n].*) (\S+)$/gm);
  return new Map(Array.from(samples, ([, key = '', value]) => [key, Number(value)]));
}
