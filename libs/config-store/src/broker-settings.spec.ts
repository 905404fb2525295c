import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigWriter } from './config-writer.ts';
import { SourceOfTruth } from './source-of-truth.ts';

test.each([
  [{ rollupRetentionMs: '90d', limits: { inflatedBytesMax: '8MiB' } }, 'stored'],
  [{ rollupRetentionMs: '401d' }, 'rollupRetentionMs'],
  [{ histogramSchemaMax: -4, histogramBucketsMax: 2_048 }, 'stored'],
  [{ histogramSchemaMax: 9 }, 'histogramSchemaMax'],
  [{ histogramBucketsMax: 3 }, 'histogramBucketsMax'],
])('the settings %j give: %s', async (value, outcome) => {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  const writer = new ConfigWriter({ authority: new SourceOfTruth(kv) });
  expect(await writer.put('brokers', 'settings', value as object).then(() => 'stored', String)).toContain(
    outcome,
  );
});
