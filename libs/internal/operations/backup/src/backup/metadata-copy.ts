/** Backs up and restores the types, help texts and units of imported metrics. */
import type { BrokerQueries } from '@ringwatch/broker-client';
import { SampleClient } from '@ringwatch/broker-client/internal';
import { retryRead, type BrokerApi } from '@ringwatch/operator-client';
import { encodeSampleBatch, splitSamples, type MetricMetadata } from '@ringwatch/samples';
import { pushSamples } from '../transfer/report-transfer.ts';
import type { StoredSamples } from '../transfer/stored-samples.ts';

/** The name of a series is the name of its metric family, with or without one of these suffixes. */
const SUFFIX = /_(total|bucket|g?sum|g?count|info)$/;

/** Yields the descriptions of the metrics that `series` has read, or else of all metrics, as JSON texts. */
export async function* readMetadata(
  queries: BrokerQueries,
  series: StoredSamples,
  isAll: boolean,
): AsyncGenerator<string[]> {
  if (series.names.size === 0 && !isAll) return;
  const families = new Set([...series.names].flatMap((name) => [name, name.replace(SUFFIX, '')]));
  const result = await retryRead(() => queries.query({ kind: 'metadata' }));
  series.gaps.add('the metadata of metrics', result.completeness);
  const listed = result.json() as Record<string, Omit<MetricMetadata, 'name'>[]>;
  for (const [name, descriptions] of Object.entries(listed))
    if (isAll || families.has(name))
      yield descriptions.map((description) => JSON.stringify({ name, ...description }));
}

export async function restoreMetadata(broker: BrokerApi, metadata: readonly MetricMetadata[]): Promise<void> {
  if (metadata.length === 0) return;
  const client = new SampleClient({ ...(await broker.link()), key: 'ringwatch' });
  try {
    for (const portion of splitSamples([], metadata))
      await pushSamples(client, encodeSampleBatch([], portion.metadata));
  } finally {
    client.close();
  }
}
