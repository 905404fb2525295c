import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { BOM_BYTES_MAX, createDecoder, decodeText } from './decode-text.ts';

const source = 'hosts.csv';
const ENCODERS = {
  'UTF-8': (text: string) => Buffer.from(text),
  'UTF-8 with a BOM': (text: string) => Buffer.from(`\uFEFF${text}`),
  'UTF-16LE with a BOM': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'UTF-16BE with a BOM': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
};
const anyText = fc.string({ unit: fc.constantFrom('a', '\n', 'ü', '漢', '😀', '\uFFFD'), maxLength: 30 });
const chunkSize = fc.integer({ min: 1, max: 9 });

function decodeInChunks(bytes: Buffer, size: number): string {
  const decode = createDecoder(bytes.subarray(0, BOM_BYTES_MAX), { source });
  let text = '';
  for (let at = 0; at < bytes.length; at += size)
    text += decode(bytes.subarray(at, at + size), { stream: true });
  return text + decode();
}

test.each(Object.entries(ENCODERS))(
  '%s decodes to the same text in chunks of any size',
  async (_, encode) => {
    await fc.assert(
      fc.property(anyText, chunkSize, (text, size) => {
        expect(decodeText(encode(text), { source })).toBe(text);
        expect(decodeInChunks(encode(text), size)).toBe(text);
      }),
    );
  },
);

test('a named encoding is used unless the input has a BOM', () => {
  const options = { source, encoding: 'windows-1252' };
  expect(decodeText(Buffer.of(0x6d, 0xfc, 0x80), options)).toBe('mü€');
  expect(decodeText(Buffer.from('\uFEFFmü'), options)).toBe('mü');
  expect(() => decodeText(Buffer.of(), { source, encoding: 'ansi' })).toThrow('unknown encoding "ansi"');
});

test.each([
  ['Windows-1252', Buffer.from('münchen-1\n', 'latin1'), 'UTF-8'],
  ['gzip', Buffer.from('1f8b0800', 'hex'), 'UTF-8'],
  ['a truncated character', Buffer.from('host 漢').subarray(0, -1), 'UTF-8'],
  ['a lone surrogate', Buffer.from('\uFEFFa\n\uD800b', 'utf16le'), 'UTF-16LE'],
])('%s is refused with the source and the remedy', (_, bytes, encoding) => {
  const detail = `hosts.csv is not valid ${encoding}; save it as UTF-8`;
  const fault = expect.objectContaining({ reason: 'malformed_utf8', detail });
  expect(() => decodeText(bytes, { source })).toThrow(fault);
  expect(() => decodeInChunks(bytes, 1)).toThrow(fault);
});
