import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { dataForOutput, escapeControls, escapeWrites } from './terminal.ts';

const KEY = 'up{job="\u001B[2J\r\u009B\u202Eü"}';
const ESCAPED = 'up{job="\\u001b[2J\\u000d\\u009b\\u202eü"}';

test('controls are escaped, and tabs and line feeds are kept', () => {
  expect(escapeControls(`${KEY}\t1\n`)).toBe(`${ESCAPED}\t1\n`);
});

test('escaped JSON has the same value', () => {
  expect(JSON.parse(escapeControls(JSON.stringify({ key: KEY }, undefined, 2)))).toEqual({ key: KEY });
});

test.each([
  [true, ESCAPED],
  [false, KEY],
])('an export is escaped only for a terminal (terminal: %s)', async (isTerminal, expected) => {
  const output = new PassThrough();
  escapeWrites(output);
  Readable.from(dataForOutput(Readable.from([KEY]), isTerminal)).pipe(output);
  expect(await text(output)).toBe(expected);
});
