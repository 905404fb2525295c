import { expect, test } from 'vitest';
import { formatDocument, parseDocument } from './document-file.ts';

const value = { hosts: 'größe-"{*}": \\', labels: { hosts: 'a' }, list: [{ a: 1 }, { a: 2 }] };
const json = JSON.stringify(value, undefined, 2);

test.each([
  ['UTF-8', Buffer.from(json)],
  ['UTF-8 with a BOM', Buffer.from(`\uFEFF${json}`)],
  ['UTF-16LE with CRLF', Buffer.from(`\uFEFF${json.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['UTF-16BE', Buffer.from(`\uFEFF${json}`, 'utf16le').swap16()],
])('%s is read as JSON, as YAML and without a format', (_, bytes) => {
  for (const format of ['json', 'yaml', undefined] as const)
    expect(parseDocument(bytes, format)).toEqual(value);
});

test('YAML keeps the text of keys, and ignores empty documents', () => {
  expect(parseDocument(Buffer.from('---\n# note\n1.10: no\n---\n'))).toEqual({ '1.10': 'no' });
});

test.each([
  ['json', '{"a": {"b": 1},\n"\\u0061": 2}', 'line 2: duplicate key "a"'],
  ['json', '{"a": 1,}', 'trailing comma'],
  ['json', '{"a": 1 // note\n}', 'remove the comments'],
  ['json', '{\u201Ca\u201D: 1}', 'straight double quotes'],
  ['json', '{"a":\u00A01}', 'non-breaking'],
  ['json', '{}\n{}', 'a file of its own'],
  ['json', ' \n', 'empty'],
  ['json', '[{}]', 'one object'],
  ['json', '{"a": 1e999}', 'Infinity'],
  ['json', '{"__proto__": {}}', '__proto__'],
  ['yaml', 'a: 1\na: 2', 'line 2: invalid YAML'],
  ['yaml', 'a: 1\n---\na: 2', '2 YAML documents'],
  ['yaml', 'a: !secret b', 'Unresolved tag'],
  ['yaml', 'hosts: *-web', 'put quotes around a value that starts with *'],
  ['yaml', 'a: &x [*x]', 'nested deeper'],
  ['yaml', 'a:\u00A01\nb: 2', 'non-breaking'],
  ['yaml', '```yaml\na: 1\n```', 'Markdown fence'],
  ['yaml', 'a: .nan', 'NaN'],
] as const)('the %s text %j is refused with its cause', (format, text, cause) => {
  expect(() => parseDocument(Buffer.from(text), format)).toThrow(cause);
});

test('text in a legacy encoding is refused', () => {
  expect(() => parseDocument(Buffer.from(json, 'latin1'), 'json')).toThrow('UTF-8');
});

test('the order of fields does not affect an exported file', () => {
  expect(formatDocument({ b: 1, a: 2 })).toBe('{\n  "a": 2,\n  "b": 1\n}\n');
});
