import { BrokerApi } from '@ringwatch/operator-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ringwatch, serve } from '../command-line.suite.ts';
import { checkSameCluster } from './gateway-flag.ts';

async function serverOf(body: object): Promise<BrokerApi> {
  return new BrokerApi(`http://${(await serve(() => body)).address}`);
}

test('the default gateway is used only if it serves the cluster of a broker on another port', async () => {
  const broker = await serverOf({ id: 'ours' });
  await expect(checkSameCluster(broker, await serverOf({ id: 'ours' }))).resolves.toBeUndefined();
  await expect(checkSameCluster(broker, await serverOf({ id: 'theirs' }))).rejects.toThrow('does not belong');
  await expect(checkSameCluster(broker, await serverOf({ status: 403 }))).rejects.toThrow(
    'cannot be confirmed',
  );
});

test('hosts delete asks for --gateway if the cluster of --broker is unknown', async () => {
  vi.stubEnv('RINGWATCH_GATEWAY', undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { address } = await serve(() => ({ status: 403 }));
  const { error } = await ringwatch('hosts', 'delete', 'web-1', '--broker', address);
  expect(error?.message).toContain(`--broker ${address}; set the gateway's address with --gateway`);
});
