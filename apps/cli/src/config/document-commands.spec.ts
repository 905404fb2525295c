import type { ConfigApi } from '@ringwatch/operator-client';
import { expect, test, vi } from 'vitest';
import { rollBack } from './document-commands.ts';

test('a rollback to a malformed version names the history command, and sends no request', async () => {
  const rollback = vi.fn<ConfigApi['rollback']>();
  const api = { rollback } as unknown as ConfigApi;
  const id = { family: 'routes', key: 'ci' };
  await expect(rollBack(api, id, '3', {})).rejects.toThrow('ringwatch config history routes/ci');
  await rollBack(api, id, '1-3', {});
  expect(rollback.mock.calls).toEqual([[id, '1-3', {}]]);
});
