import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigWriter } from './config-writer.ts';
import { SourceOfTruth } from './source-of-truth.ts';

test.each([
  ['k8s.pod.name', undefined],
  ['k8s.pod.name,k8s.node.name', 'must be one attribute name'],
  ['k8s.pod.name ', 'must be one attribute name'],
])('promoting the attribute "%s" gives: %s', async (name, problem) => {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  const writer = new ConfigWriter({ authority: new SourceOfTruth(kv) });
  const value = { promoteResourceAttributes: [name] };
  const { errors } = await writer.plan({ documents: [{ family: 'brokers', key: 'settings', value }] });
  expect(JSON.stringify(errors)).toContain(problem ?? '[]');
  expect(await writer.put('brokers', 'settings', value).then(() => 'stored', String)).toContain(
    problem ?? 'stored',
  );
});
