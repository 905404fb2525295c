import { expect, test } from 'vitest';
import { Consul } from '../consul.ts';
import { EmbeddedConsul } from '../embedded/embedded-consul.ts';
import { serveConsul } from '../embedded/serve-consul.ts';

test('a watch that starts during a Consul outage gets the last state of the other readers', async () => {
  const embedded = await EmbeddedConsul.open();
  const served = await serveConsul(embedded);
  const consul = new Consul({ url: served.url });
  await consul.kv.put('key', 'here');
  const first = consul.watches.key('key');
  expect((await first.next()).value?.value?.value.toString()).toBe('here');
  await served.close();
  const second = consul.watches.key('key');
  expect((await second.next()).value?.value?.value.toString()).toBe('here');
  await consul.close();
  await embedded.close();
});
