import { expect, test } from 'vitest';
import { charactersOf, shownName } from './shown-name.ts';

test.each([
  ['\u00a0', '⟨U+00A0⟩'],
  ['\u3000', '⟨U+3000⟩'],
  [' lead', '␣lead'],
  ['trail  ', 'trail␣␣'],
  ['two  spaces', 'two␣␣spaces'],
  ['a\u200bb', 'a⟨U+200B⟩b'],
  ['\ufeffx', '⟨U+FEFF⟩x'],
  ['a\u202egnp.exe', 'a⟨U+202E⟩gnp.exe'],
  ['\u2066x\u2069', '⟨U+2066⟩x⟨U+2069⟩'],
  ['soft\u00adhyphen', 'soft⟨U+00AD⟩hyphen'],
  ['\u3164', '⟨U+3164⟩'],
  ['\u200d', '⟨U+200D⟩'],
  ['web\u200d-1', 'web⟨U+200D⟩-1'],
  ['line\u2028end', 'line⟨U+2028⟩end'],
  ['tab\tnul\u0000', 'tab⟨U+0009⟩nul⟨U+0000⟩'],
])('invisible characters in %j are made visible', (name, shown) => {
  expect(shownName(name)).toBe(shown);
});

const SCRIPTS = ['خادم-الويب', 'می\u200cخواهم', '東京', 'e\u0301'];
const EMOJI = ['👩\u200d👩\u200d👧', '🏴\u{e0067}\u{e0062}\u{e007f}'];

test.each(['web-1', 'web server 1', '<b>x</b>', ...SCRIPTS, ...EMOJI])('%s is unchanged', (name) => {
  expect(shownName(name)).toBe(name);
});

test('accented letters, flags and family emoji each count as one character', () => {
  expect(charactersOf('e\u0301🇩🇪👩‍👩‍👧‍👦x')).toEqual(['e\u0301', '🇩🇪', '👩‍👩‍👧‍👦', 'x']);
  expect(charactersOf('web-1')).toHaveLength(5);
});
