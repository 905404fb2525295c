/** Gives a Prometheus of its own the samples that ringwatch has for one host. */
import { startPrometheus } from '../../../../tools/services/index.mjs';
import { send } from '../prometheus/api-client.ts';
import { resultOf } from '../prometheus/compare-responses.ts';
import { encodeWriteRequest, remoteWrite, type WrittenSeries } from '../prometheus/remote-write.ts';

export interface Replay {
  /** The base URL of ringwatch's Prometheus API. */
  readonly api: string;
  readonly instance: string;
  readonly metrics: readonly string[];
}

/** Runs `work` with the URL of a temporary Prometheus that has the last hour of the replayed series. */
export async function withReplayedSamples<T>(replay: Replay, work: (url: string) => Promise<T>): Promise<T> {
  const series: WrittenSeries[] = [];
  for (const metric of replay.metrics) {
    const query = `${metric}{instance=${JSON.stringify(replay.instance)}}[1h]`;
    const response = await send(replay.api, { path: 'query', params: { query } });
    for (const { metric: labels, values = [] } of resultOf(response))
      series.push({
        labels,
        timesMs: values.map(([time]) => Math.round(time * 1_000)),
        values: values.map(([, value]) => Number(value)),
      });
  }
  if (series.length === 0) throw new Error(`${replay.instance} has none of ${replay.metrics.join(', ')}`);
  const prometheus = await startPrometheus();
  if (prometheus.reason !== undefined) throw new Error(prometheus.reason);
  try {
    await remoteWrite(prometheus.url, encodeWriteRequest(series));
    return await work(prometheus.url);
  } finally {
    await prometheus.stop();
  }
}
