/** Webhook receivers on loopback for a firing alert of the fixtures. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

export interface FixtureReceivers {
  /** The value of `--receivers`. */
  readonly file: string;
  /** The receiver of each message so far. */
  readonly notified: readonly string[];
  readonly close: () => void;
}

/** @param groupWaits the `group_wait` of each receiver, by its name. */
export async function startReceivers(
  folder: string,
  groupWaits: Readonly<Record<string, string>>,
): Promise<FixtureReceivers> {
  const notified: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    notified.push(url.slice(1));
    response.end();
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const { port } = server.address() as AddressInfo;
  const receivers: object[] = [];
  for (const [name, wait] of Object.entries(groupWaits)) {
    writeFileSync(join(folder, `${name}.url`), `http://127.0.0.1:${port}/${name}`);
    const matchers = 'alertname="QueueFiring"';
    receivers.push({ name, type: 'webhook', url_file: `${name}.url`, matchers, group_wait: wait });
  }
  const file = join(folder, 'receivers.yml');
  writeFileSync(file, JSON.stringify({ receivers }));
  return { file, notified, close: () => void server.close() };
}
