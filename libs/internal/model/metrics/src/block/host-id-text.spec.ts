import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { hostIdText } from './host-id-text.ts';

function textOf(id: Uint8Array): string {
  return hostIdText(Buffer.concat([Buffer.from('<'), id, Buffer.from('>')]), 1, 1 + id.length);
}

test('any bytes decode as Buffer decodes them, both uncached and cached', async () => {
  const texts = fc.oneof(fc.string({ maxLength: 300, size: 'max' }), fc.string({ unit: 'binary' }));
  await fc.assert(
    fc.property(
      fc.oneof(
        texts.map((text) => Buffer.from(text)),
        fc.uint8Array(),
      ),
      (id) => {
        const text = Buffer.from(id).toString();
        expect([textOf(id), textOf(id)]).toEqual([text, text]);
      },
    ),
  );
});

test('ids that overflow the cache and are prefixes of each other are not confused', () => {
  const ids = Array.from({ length: 200_000 }, (_, i) => `web-${i}`);
  expect(ids.filter((id) => textOf(Buffer.from(id)) !== id)).toEqual([]);
});
