import { expect, test } from 'vitest';
import { Parameters, unescapeName } from './parameters.ts';

const given = (name: string, value: string): Parameters =>
  new Parameters('/', new URLSearchParams({ [name]: value }).toString());

test.each([
  ['1.0006', 1_001],
  ['-5', -5_000],
  ['1e3', 1_000_000],
  ['1970-01-01T00:00:01.000999999Z', 1_000],
  ['1970-01-01T01:00:00.25+01:00', 250],
  ['0001-01-01T00:00:00Z', -62_135_596_800_000],
  ['', undefined],
])('the time %j is %s ms', (text, timeMs) => {
  expect(given('time', text).timeMs('time')).toBe(timeMs);
});

test.each(['now', 'NaN', '0x10', ' 1', '1e400', '1e13', '2027-02-30T00:00:00Z', '2027-01-01T00:00:00'])(
  'the time %j is refused',
  (text) => {
    expect(() => given('time', text).timeMs('time')).toThrow(
      `invalid parameter "time": cannot parse "${text}"`,
    );
  },
);

test("a listing accepts the extreme times of Go's clients", () => {
  expect(given('start', '-292273086-05-16T16:47:06Z').boundMs('start')).toBe(-8.64e15);
  expect(given('end', '9223309901257974').boundMs('end')).toBe(8.64e15);
});

test('a duration is a number of seconds or has units', () => {
  const read = (text: string): number | undefined => given('step', text).durationMs('step');
  expect(['15', '0.5', '1m30s', '100ms'].map(read)).toEqual([15_000, 500, 90_000, 100]);
  for (const text of ['1.5m', '1s1m', '300y', '1e99', 'Inf'])
    expect(() => read(text)).toThrow('valid duration');
});

test('a limit is an integer, and is capped at the range of its wire field', () => {
  expect(given('limit', '99999999999999').limit()).toBe(2 ** 32 - 1);
  expect(given('limit', '-1').limit(true)).toBe(0);
  for (const text of ['-1', '1.5', 'x']) expect(() => given('limit', text).limit()).toThrow('"limit"');
});

test('the form takes precedence over the URL, and lists are joined', () => {
  const parameters = new Parameters('/x?query=a?b&match%5B%5D=u', 'query=1+%2B+1&match[]=f');
  expect([parameters.text('query'), parameters.all('match[]')]).toEqual(['1 + 1', ['f', 'u']]);
});

test.each([
  ['a_2e_b', 'a_2e_b'],
  ['U__a_2e_b__c', 'a.b_c'],
  ['U___1F600_', '😀'],
  ['U__a_2e___b', 'a._b'],
  ['U__a_b', 'U__a_b'],
  ['U___d800_', 'U___d800_'],
  ['U___110000_', 'U___110000_'],
])('the label name %s means %s', (escaped, name) => {
  expect(unescapeName(escaped)).toBe(name);
});
