import { expect, test } from 'vitest';
import { BUILT_IN_RULES } from './built-in-rules.ts';
import { checkRuleDocument, documentOf, ruleOf, rulesOf, type RuleDocument } from './rule-document.ts';

const defaults = { builtIn: BUILT_IN_RULES };
const load: RuleDocument = { expression: 'load1 > 8', severity: 'info' };

test('a rule that does not parse is broken and affects no other', () => {
  const documents = [
    { key: 'prose', value: { ...load, expression: 'load is high' } },
    { key: 'text', value: { ...load, summary: '{{ if }}' } },
    { key: 'deleted', value: undefined },
    { key: 'load', value: load },
  ];
  expect(rulesOf(documents, { builtIn: [] }).map(({ key, broken }) => [key, broken])).toEqual([
    ['prose', expect.stringMatching(/^expression: 1:6: /)],
    ['text', expect.stringMatching(/^summary: 1:7: /)],
    ['load', undefined],
  ]);
});

test('a document replaces or disables the built-in rule of its key', () => {
  const replaced = rulesOf([{ key: 'HostOffline', value: load }], defaults);
  expect(replaced).toHaveLength(BUILT_IN_RULES.length);
  expect(replaced[0]).toMatchObject({ expression: 'load1 > 8', group: BUILT_IN_RULES[0]?.group });
  const disabled = rulesOf([{ key: 'HostOffline', value: { ...load, disabled: true } }], defaults);
  expect(disabled).toEqual(BUILT_IN_RULES.slice(1));
});

test('a rule survives the round trip through a document, with any severity or none', () => {
  const severities: Record<string, string>[] = [
    {},
    { severity: 'page' },
    { severity: '{{ $labels.level }}' },
  ];
  const others = severities.map((labels) => ({ ...ruleOf('load', load, defaults), labels }));
  for (const rule of [...BUILT_IN_RULES, ...others])
    expect(ruleOf(rule.key, documentOf(rule), { builtIn: [] })).toEqual({
      ...rule,
      isolation: undefined,
      isBuiltIn: false,
      isCapped: undefined,
    });
});

test('a write is refused with every invalid field', () => {
  const document = { ...load, expression: 'load1[5m]', annotations: { a: 'ok', b: '{{' } };
  expect(() => checkRuleDocument(document)).toThrow(/expression: 1:1: .*range vector; annotations\.b: 1:3: /);
});

test('an expression cannot select the parts of a histogram', () => {
  const document = { ...load, expression: 'sum(x{"~part"="sum"}) > 1' };
  expect(() => checkRuleDocument(document)).toThrow(/1:5: .*"~part", which is reserved/);
});
