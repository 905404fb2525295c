import { HostScope } from '@ringwatch/access';
import { METADATA_MAX } from '@ringwatch/partition';
import { SampleBatch } from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import { createIngest } from './create-ingest.ts';
import { MemoryIngest, SETTINGS } from './memory-ingest.suite.ts';
import { unrestrictedReporter } from './reporter-limits.ts';

/** A sender whose name starts with `web` is limited to that host. */
function openBroker() {
  const leader = new MemoryIngest();
  onTestFinished(() => leader.stop());
  const { clock, partitions, replica } = leader;
  const options = { partitions, settings: SETTINGS, clock, brokers: () => 1, onResult: () => undefined };
  const { ingest } = createIngest(options);
  const send = async (sender: string, help: string, names = ['orders_total']): Promise<void> => {
    const scope = sender.startsWith('web') ? new HostScope([sender]) : HostScope.ALL;
    const metadata = names.map((name) => ({ name, type: 'counter', help, unit: '' }));
    const request = { batch: new SampleBatch(), metadata, invalid: undefined };
    let isSettled = false;
    const stored = ingest.storeSamples(request, { ...unrestrictedReporter(sender), scope });
    const settled = stored.finally(() => (isSettled = true));
    const isPending = (): boolean => !isSettled;
    while (isPending()) await clock.advance(400);
    await settled;
  };
  return { send, table: replica.state.metadata };
}

test.each([
  ['adds a description', ['web-1 a'], 'a'],
  ['changes its own description', ['web-1 a', 'web-1 b', 'web-1 c'], 'c'],
  ["cannot change an unlimited client's", ['all a', 'web-1 b'], 'a'],
  ["cannot change another limited client's", ['web-2 a', 'web-1 b'], 'a'],
  ['gains nothing by repeating a description', ['all a', 'web-1 a', 'web-1 b'], 'a'],
  ['cannot change one that another client shares', ['web-1 a', 'web-2 a', 'web-1 b'], 'a'],
  ['keeps one that another client failed to change', ['web-1 a', 'web-2 b', 'web-1 c'], 'c'],
  ['loses its description to an unlimited client', ['web-1 a', 'all b', 'web-1 c'], 'b'],
  ['does not suppress the same change of an unlimited client', ['all a', 'web-1 b', 'all b'], 'b'],
])('a limited client %s', async (_claim, steps, help) => {
  const { send, table } = openBroker();
  for (const step of steps) await send(...(step.split(' ') as [string, string]));
  expect(table.get('orders_total')?.help).toBe(help);
});

test('a limited client cannot evict a description', async () => {
  const { send, table } = openBroker();
  await send('all', 'a');
  const names = Array.from({ length: METADATA_MAX }, (_, i) => `flood_${i}`);
  await send('web-1', 'b', names);
  expect(table.size).toBe(METADATA_MAX);
  expect(table.get('orders_total')?.help).toBe('a');
});
