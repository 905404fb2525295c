import { expect, test } from 'vitest';
import { EmbeddedKv, handleKvRequest, KV_PATH, type KvRequest } from '../index.ts';

test('handleKvRequest writes and reads a key of an EmbeddedKv under KV_PATH', async () => {
  const kv: EmbeddedKv = await EmbeddedKv.open();
  const request: KvRequest = { method: 'GET', path: `${KV_PATH}app/mode`, query: new URLSearchParams('raw') };
  await handleKvRequest(kv, {
    ...request,
    method: 'PUT',
    query: new URLSearchParams(),
    body: Buffer.from('fast'),
  });
  expect(String((await handleKvRequest(kv, request)).body)).toBe('fast');
  expect(String((await kv.get('app/mode'))?.value)).toBe('fast');
  expect(kv).toBeInstanceOf(EmbeddedKv);
  await kv.close();
});
