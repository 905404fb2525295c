import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { dashboardsContract } from '../dashboards/dashboards.suite.ts';
import { historyContract } from '../history/history.suite.ts';
import { planContract } from '../plan/plan.suite.ts';
import { queryWritesContract } from './query-writes.suite.ts';
import { observedWriter } from './writer.suite.ts';

async function open(): Promise<EmbeddedConsul> {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  return kv;
}

queryWritesContract(open);
historyContract(open);
planContract(open);
dashboardsContract(open);

test('a full embedded Consul drops old history, and then writes without history', async () => {
  const kv = await open();
  const { writer } = observedWriter(kv);
  const rule = (at: number) => ({ expression: `${at}`.padEnd(4_000), severity: 'info' }) as const;
  for (let at = 0; at < 63; at++) await kv.put(`other/${at}`, Buffer.alloc(512 * 1024 - 8));
  await kv.put('other/last', Buffer.alloc(480 * 1024));
  for (let at = 0; at < 20; at++)
    expect(await writer.put('alert-rules', 'a', rule(at))).not.toHaveProperty('history');
  const kept = (await writer.history('alert-rules', 'a')).map(({ value }) => value);
  expect(kept).toEqual([19, 18, 17, 16, 15, 14].map(rule));
  await kv.put('other/last', Buffer.alloc(506 * 1024));
  expect((await writer.put('alert-rules', 'a', rule(20))).history).toMatch(/^not recorded: KV store is full/);
});
