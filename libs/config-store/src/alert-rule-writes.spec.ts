import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigWriter } from './config-writer.ts';
import { SourceOfTruth } from './source-of-truth.ts';

const DAY_MS = 86_400_000;
const rule = { expression: 'load1 > 8', severity: 'info', forMs: DAY_MS, summary: 'high' } as const;

test.each([
  { name: 'Load' },
  { group: 'web' },
  { intervalMs: 1_000 },
  { keepFiringForMs: 0 },
  { annotations: {} },
  { limit: 1 },
  { disabled: false },
  { forMs: DAY_MS + 1 },
])('a rule with %j is written only to a finalised cluster', async (fields) => {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  let isFinalised = false;
  const authority = new SourceOfTruth(kv);
  const alertRules = { check: () => undefined, isFinalised: async () => isFinalised };
  const writer = new ConfigWriter({ authority, alertRules });
  const extended = { ...rule, ...fields };
  await writer.put('alert-rules', 'load', rule);
  for (const options of [{}, { dryRun: true }, { allowBroken: true }])
    await expect(writer.put('alert-rules', 'load', extended, options)).rejects.toThrow('ringwatch finalise');
  isFinalised = true;
  await expect(new ConfigWriter({ authority }).put('alert-rules', 'load', extended)).rejects.toThrow(
    'version 7',
  );
  expect((await writer.put('alert-rules', 'load', extended)).changed).toBe(true);
});

test.each<object>([
  { file: 'a.yml' },
  { queryOffsetMs: 1 },
  { labels: { 'k8s.team': 'a' } },
  { labels: { team: 'a'.repeat(300) } },
  { annotations: { größe: 'a' } },
  { expression: '1'.repeat(5_000) },
])('a rule with a field of version 8 is written only from that version on (%#)', async (fields) => {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  const put = (hasRuleFiles: boolean) => {
    const alertRules = {
      check: () => undefined,
      isFinalised: async () => true,
      hasRuleFiles: async () => hasRuleFiles,
    };
    const writer = new ConfigWriter({ authority: new SourceOfTruth(kv), alertRules });
    return writer.put('alert-rules', 'load', { ...rule, ...fields });
  };
  await expect(put(false)).rejects.toThrow('requires cluster version 8');
  expect((await put(true)).changed).toBe(true);
});
