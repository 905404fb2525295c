/** Gives a checkout the data of cluster version 11. */
import { BrokerQueries } from '@ringwatch/broker-client';
import { request } from '../json-request.ts';
import {
  encodeHistogram,
  encodeHistogramRequest,
  encodeStaleHistogram,
} from '../prometheus/native-histograms.ts';
import { remoteWrite } from '../prometheus/remote-write.ts';
import { until } from '../until.ts';
import type { FixtureId, Version11Data } from './fixture.ts';
import type { ReleaseSystem } from './release-system.ts';
import * as series from './version-11-series.ts';
import { explain, readsMinuteBlocks, reduceMinutes } from './version-11-state.ts';

export class Version11Writer {
  readonly #batches: series.Batch[] = [];
  readonly #system: ReleaseSystem;
  readonly #store: FixtureId['store'];

  constructor(system: ReleaseSystem, store: FixtureId['store']) {
    this.#store = store;
    this.#system = system;
  }

  /** Writes the settings, and the samples that a truncation of the log leaves only in blocks and windows. */
  async writeHistory(): Promise<void> {
    const system = this.#system;
    const url = `${system.configSync}/api/v1/config/brokers/settings`;
    const { value } = (await request(url)) as { value: object };
    await request(url, 'PUT', { ...value, ...series.SETTINGS, ...series.REMOVED_SETTINGS });
    await this.#write(series.BLOCK_BATCH);
    await this.#write(series.WINDOW_BATCH);
    const reports = series.frequentReports();
    await system.post(reports, reports.length);
    // A stop flushes the log, and only flushed windows are sealed.
    await system.stop('clean');
    await system.start('columns');
    for (const grpc of system.grpcAddresses) await waitForBlocks(grpc, this.#store);
  }

  /** Writes samples that only the log has at the `round`th stop. */
  async finishRound(round: number): Promise<Version11Data> {
    await this.#system.writeUnflushed(() => this.#write(series.logBatch(round)));
    return { batches: [...this.#batches] };
  }

  async #write(batch: series.Batch): Promise<void> {
    const { broker } = this.#system;
    const encoded = series.histogramSeries(batch).map(({ labels, histograms, staleAtMs }) => {
      const markers = staleAtMs === undefined ? [] : [encodeStaleHistogram(staleAtMs)];
      return { labels, samples: [...histograms.map(encodeHistogram), ...markers] };
    });
    await remoteWrite(broker, encodeHistogramRequest(encoded));
    await request(`${broker}/v1/metrics`, 'POST', series.deltaExport(batch));
    this.#batches.push(batch);
  }
}

async function waitForBlocks(grpc: string, store: FixtureId['store']): Promise<void> {
  const broker = new BrokerQueries({ brokers: [grpc], deadlineMs: 30_000 });
  try {
    await until('the block of histograms', async () => {
      const expression = `{job="${series.BLOCK_BATCH.job}"}[10m]`;
      const { tiers } = await explain(broker, expression, series.BLOCK_RANGE.end * 1_000);
      return tiers.blocks > 0;
    });
    await until('the minute block', async () => {
      const { tiers } = await reduceMinutes(broker, 'max_over_time', 10);
      // In a bucket, the pass that seals a raw block also builds its minute block.
      return (readsMinuteBlocks(store) ? tiers.rollupMinutes : tiers.blocks) > 0;
    });
  } finally {
    broker.close();
  }
}
