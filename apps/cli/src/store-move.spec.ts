import type { HostStorage } from '@ringwatch/operator-client';
import { expect, test } from 'vitest';
import { settledIn } from './store-move.ts';

const CURRENT = { server: 'second run', data: 'first data' };
const SETTLED = { log: 'log', index: 7 };

function settleAfter(identity: typeof CURRENT) {
  const identities = [identity];
  const storageOf = async () =>
    ({ cluster: 'next', identity: identities.pop() ?? CURRENT, settled: SETTLED }) as HostStorage;
  const destination = { identity: CURRENT, deletions: { checkIdentity: async () => undefined } };
  return settledIn(destination, 'web-1', {
    broker: { storageOf },
    cluster: 'next',
    onProgress: () => undefined,
  });
}

test('a move waits for brokers that have not yet noticed a restart of the destination', async () => {
  expect(await settleAfter({ ...CURRENT, server: 'first run' })).toMatchObject({ identity: CURRENT });
});

test('a move refuses a destination with other data at once', async () => {
  await expect(settleAfter({ ...CURRENT, data: 'other data' })).rejects.toThrow(
    '--to is not the Redis of next',
  );
});
