import { expect, test } from 'vitest';
import { parseJepsenLog } from './jepsen-log.ts';

const line = (...fields: string[]): string => `INFO  jepsen.util - ${fields.join('\t')}`;

test('results, refusals and unknown outcomes are distinguished', () => {
  const log = [
    line('0', ':invoke', ':write', '3'),
    line('1', ':invoke', ':read', 'nil'),
    line('1', ':ok', ':read', 'nil'),
    line('0', ':ok', ':write', '3'),
    line('1', ':invoke', ':cas', '[3 4]'),
    line('1', ':ok', ':cas', '[3 4]'),
    line('1', ':invoke', ':cas', '[3 5]'),
    line('1', ':fail', ':cas', '[3 5]'),
    line('2', ':invoke', ':read', 'nil'),
    line('2', ':fail', ':read', ':timed-out'),
    line('3', ':invoke', ':cas', '[0 1]'),
    line('3', ':info', ':cas', ':timed-out'),
    line('4', ':invoke', ':write', '0'),
    '',
  ].join('\n');
  expect(parseJepsenLog(log)).toEqual([
    { client: 0, input: { kind: 'write', value: 3 }, callAt: 0, answer: { output: null, returnAt: 3 } },
    { client: 1, input: { kind: 'read' }, callAt: 1, answer: { output: null, returnAt: 2 } },
    { client: 1, input: { kind: 'cas', from: 3, to: 4 }, callAt: 4, answer: { output: true, returnAt: 5 } },
    { client: 1, input: { kind: 'cas', from: 3, to: 5 }, callAt: 6, answer: { output: false, returnAt: 7 } },
    { client: 3, input: { kind: 'cas', from: 0, to: 1 }, callAt: 10 },
    { client: 4, input: { kind: 'write', value: 0 }, callAt: 11 },
  ]);
});

test('columns may be padded, and unrelated lines are skipped', () => {
  const log = [
    'INFO  jepsen.core - Worker 0 starting',
    'INFO  jepsen.util - :nemesis\t:info\t:start\tnil',
    'INFO  jepsen.util - 12  :invoke :read   nil',
    'INFO  jepsen.util - 12  :ok     :read   4\r',
  ].join('\n');
  expect(parseJepsenLog(log)).toEqual([
    { client: 12, input: { kind: 'read' }, callAt: 0, answer: { output: 4, returnAt: 1 } },
  ]);
});

test.each([
  { title: 'an unknown operation', lines: [line('0', ':invoke', ':delete', 'nil')] },
  { title: 'an invalid value', lines: [line('0', ':invoke', ':write', 'nil')] },
  { title: 'a truncated line', lines: [line('0', ':invoke')] },
  { title: 'a completion without an invocation', lines: [line('0', ':ok', ':read', '1')] },
  {
    title: 'a completion of a different operation',
    lines: [line('0', ':invoke', ':read', 'nil'), line('0', ':ok', ':write', '1')],
  },
  {
    title: 'a completion with a different value',
    lines: [line('0', ':invoke', ':write', '1'), line('0', ':ok', ':write', '2')],
  },
  {
    title: 'an unknown completion type',
    lines: [line('0', ':invoke', ':read', 'nil'), line('0', ':done', ':read', '1')],
  },
  {
    title: 'two concurrent operations of one process',
    lines: [line('0', ':invoke', ':read', 'nil'), line('0', ':invoke', ':read', 'nil')],
  },
])('$title is a fault that names the line', ({ lines }) => {
  expect(() => parseJepsenLog(lines.join('\n'))).toThrow(`[invalid_argument] line ${lines.length}: `);
});
