import fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeText, TextStreamDecoder } from './decode-text.ts';

const source = 'hosts.csv';
const ENCODERS = {
  'UTF-8': (text: string) => Buffer.from(text),
  'UTF-8 with a BOM': (text: string) => Buffer.from(`\uFEFF${text}`),
  'UTF-8 with two BOMs': (text: string) => Buffer.from(`\uFEFF\uFEFF${text}`),
  'UTF-16LE with a BOM': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'UTF-16BE with a BOM': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
};
const anyText = fc.string({ unit: fc.constantFrom('a', '\n', 'ü', '漢', '😀', '\uFFFD'), maxLength: 30 });
const chunkSize = fc.integer({ min: 1, max: 9 });

function decodeInChunks(bytes: Buffer, size: number): string {
  const decoder = new TextStreamDecoder({ source });
  let text = '';
  for (let at = 0; at < bytes.length; at += size) text += decoder.write(bytes.subarray(at, at + size));
  return text + decoder.end();
}

test.each(Object.entries(ENCODERS))('%s decodes to the same text in chunks of any size', (_, encode) => {
  fc.assert(
    fc.property(anyText, chunkSize, (text, size) => {
      expect(decodeText(encode(text), { source })).toBe(text);
      expect(decodeInChunks(encode(text), size)).toBe(text);
    }),
  );
});

test('an invalid byte is located exactly in chunks of any size', () => {
  fc.assert(
    fc.property(anyText, fc.constantFrom(0xfc, 0xe4, 0x80), chunkSize, (before, byte, size) => {
      const bytes = Buffer.concat([Buffer.from(before), Buffer.of(byte), Buffer.from('nchen')]);
      const lines = before.split('\n');
      const position = `line ${lines.length}, column ${(lines.at(-1) ?? '').length + 1}:`;
      expect(() => decodeInChunks(bytes, size)).toThrow(position);
    }),
  );
});

test('Windows-1252 is refused with its line and encoding', () => {
  const bytes = Buffer.from(`${'web-1\n'.repeat(5_000)}münchen-1\n`, 'latin1');
  expect(() => decodeText(bytes, { source })).toThrow(
    /hosts.csv is not valid UTF-8 at line 5001, column 2: .*Windows-1252.*save it as UTF-8/,
  );
});

test('a named encoding is used unless the input has a BOM', () => {
  const options = { source, encoding: 'windows-1252' };
  expect(decodeText(Buffer.of(0x6d, 0xfc, 0x80), options)).toBe('mü€');
  expect(decodeText(Buffer.from('\uFEFFmü'), options)).toBe('mü');
  expect(() => decodeText(Buffer.of(), { source, encoding: 'ansi' })).toThrow('unknown encoding "ansi"');
});

test.each([
  ['UTF-16LE text without a byte order mark', Buffer.from('{"a":1}', 'utf16le')],
  ['UTF-16BE text without a byte order mark', Buffer.from('{"a":1}', 'utf16le').swap16()],
  ['UTF-32', Buffer.from('fffe000061000000', 'hex')],
  ['gzip', Buffer.from('1f8b0800', 'hex')],
  ['Excel workbook', Buffer.from('504b03041400', 'hex')],
  ['truncated', Buffer.from('host 漢').subarray(0, -1)],
  ['not valid UTF-16LE at line 2', Buffer.from('\uFEFFa\n\uD800b', 'utf16le')],
])('the refusal names the cause: %s', (cause, bytes) => {
  expect(() => decodeText(bytes, { source })).toThrow(cause);
});
