import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigWriter } from './config-writer.ts';
import { SourceOfTruth } from './source-of-truth.ts';

test.each([
  [true, { rollupRetentionMs: '90d', limits: { inflatedBytesMax: '8MiB' } }, 'stored'],
  [false, { rollupRetentionMs: '90d' }, 'requires cluster version 11'],
  [true, { rollupRetentionMs: '401d' }, 'rollupRetentionMs'],
  [true, { histogramSchemaMax: -4, histogramBucketsMax: 2_048 }, 'stored'],
  [false, { histogramSchemaMax: 0 }, 'requires cluster version 11'],
  [false, { histogramBucketsMax: 80 }, 'requires cluster version 11'],
  [true, { histogramSchemaMax: 9 }, 'histogramSchemaMax'],
  [true, { histogramBucketsMax: 3 }, 'histogramBucketsMax'],
])('in a finalised (%s) cluster, the settings %j give: %s', async (isFinalised, value, outcome) => {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  const hasFeature = async (): Promise<boolean> => isFinalised;
  const alertRules = {
    check: () => undefined,
    isFinalised: hasFeature,
    hasRollupRetention: hasFeature,
    hasHistograms: hasFeature,
  };
  const writer = new ConfigWriter({ authority: new SourceOfTruth(kv), alertRules });
  expect(await writer.put('brokers', 'settings', value as object).then(() => 'stored', String)).toContain(
    outcome,
  );
});
