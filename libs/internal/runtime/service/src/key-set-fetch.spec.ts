import { afterEach, expect, test, vi } from 'vitest';
import { fetchKeySet, KEY_SET_BYTES_MAX } from './key-set-fetch.ts';

afterEach(() => void vi.unstubAllGlobals());

async function download(body: string | Buffer): Promise<unknown> {
  vi.stubGlobal('fetch', async () => new Response(body));
  return (await fetchKeySet('https://issuer.example/keys', {})).json();
}

test('a key set may be UTF-16 with a BOM', async () => {
  expect(await download(Buffer.from('\uFEFF{"keys":[]}', 'utf16le'))).toEqual({ keys: [] });
});

test('the size and depth of a key set are limited', async () => {
  await expect(download(' '.repeat(KEY_SET_BYTES_MAX + 1))).rejects.toThrow('limit of 1048576 bytes');
  await expect(download('['.repeat(1_000))).rejects.toThrow('levels of nesting');
});
