import { expect, test } from 'vitest';
import { planImport, type ImportPlan } from './import-plan.ts';
import type { FileRule, StoredRule } from './pair-rules.ts';

function rule(name: string, expression: string, group = 'node'): FileRule {
  return { file: 'a.yml', line: 1, name, group, document: { expression, severity: 'info', group } };
}

const storedBy = ({ rules }: ImportPlan): StoredRule[] =>
  rules.map(({ key, value }) => ({ key, value, version: '1-1' }));
const actionsOf = ({ rules }: ImportPlan): string[] => rules.map(({ key, action }) => `${action} ${key}`);

const [low, high] = [rule('Load', 'load1 > 4'), rule('Load', 'load1 > 8')];
const stored = storedBy(planImport([low, high], []));

test('repeated and unusual names get valid keys, and a second import changes nothing', () => {
  const sources = [low, high, rule('Disk is full!', 'a'), rule('磁盘', 'a'), rule('HostOffline', 'a')];
  const first = planImport(sources, []);
  expect(first.rules.map(({ key, value }) => [key, value.name])).toEqual([
    ['Load', undefined],
    ['Load.2', 'Load'],
    ['Disk_is_full_', 'Disk is full!'],
    ['rule', '磁盘'],
    ['HostOffline', undefined],
  ]);
  const second = planImport(sources.toReversed(), storedBy(first));
  expect(second.rules.map(({ action }) => action)).toEqual(sources.map(() => 'unchanged'));
});

test('a changed rule keeps its key, and a removed rule is reported', () => {
  expect(actionsOf(planImport([rule('Load', 'load1 > 5'), high], stored))).toEqual([
    'updated Load',
    'unchanged Load.2',
  ]);
  expect(planImport([high], stored).unowned).toEqual(['Load']);
});

test('a namesake in another group is not overwritten', () => {
  expect(actionsOf(planImport([rule('Load', 'x', 'db')], stored))).toEqual(['created Load.3']);
});

test('a disabled rule stays disabled', () => {
  const disabled = stored.map((one) => ({ ...one, value: { ...one.value, disabled: true } }));
  expect(planImport([rule('Load', 'x')], disabled).rules[0]?.value.disabled).toBe(true);
});

test('a recording rule replaces neither an alert nor a built-in rule of its name', () => {
  const sources = ['Load', 'HostOffline', 'job:load1:max'].map((record) => {
    const source = rule(record, 'load1');
    return { ...source, document: { ...source.document, record } };
  });
  const plan = planImport(sources, stored);
  expect(actionsOf(plan)).toEqual(['created Load.3', 'created HostOffline.2', 'created job_load1_max']);
  expect(plan.rules.map(({ value }) => value)).toEqual(sources.map(({ document }) => document));
  expect(planImport(sources, storedBy(plan)).rules.every(({ action }) => action === 'unchanged')).toBe(true);
});

function inFile(file: string, source: FileRule, fields: Partial<FileRule['document']> = {}): FileRule {
  return { ...source, document: { ...source.document, file, ...fields } };
}

const shop = rule('Down', 'up{job="shop"} == 0');
const mail = rule('Down', 'up{job="mail"} == 0');

test.each([
  ['another file', inFile('shop.yml', shop)],
  ['no file', shop],
])('a namesake with %s and other series is neither changed nor removed', (_name, existing) => {
  const plan = planImport([inFile('mail.yml', mail)], storedBy(planImport([existing], [])), {
    isImported: (file) => file === 'mail.yml',
  });
  expect([actionsOf(plan), plan.removed]).toEqual([['created Down.2'], []]);
});

test('rules without a file are adopted, also with a new threshold', () => {
  const sources = [high, rule('Load', 'load1 > 5')].map((source) => inFile('a.yml', source));
  expect(actionsOf(planImport(sources, stored))).toEqual(['updated Load.2', 'updated Load']);
});

test('namesakes are paired by their labels, so an edited rule does not become disabled', () => {
  const warning = inFile('a.yml', low, { severity: 'warning', disabled: true });
  const critical = inFile('a.yml', high, { severity: 'critical' });
  const edited = inFile('a.yml', critical, { expression: 'load1 > 9' });
  const plan = planImport([edited], storedBy(planImport([warning, critical], [])), {
    isImported: () => true,
  });
  expect([actionsOf(plan), plan.rules[0]?.value.disabled, plan.removed]).toEqual([
    ['updated Load.2'],
    undefined,
    ['Load'],
  ]);
});

test('a rule follows its renamed group, and the rules of a removed group are named', () => {
  const before = [low, rule('Other', 'x', 'gone')].map((source) => inFile('a.yml', source));
  const moved = inFile('a.yml', rule('Load', 'load5 > 1', 'renamed'));
  const plan = planImport([moved], storedBy(planImport(before, [])), { isImported: () => true });
  expect([actionsOf(plan), plan.removed]).toEqual([['updated Load'], ['Other']]);
});

test('a rule that moves between the files of one import keeps its key, and stays disabled', () => {
  const before = storedBy(planImport([inFile('rules/a.yml', low, { disabled: true })], []));
  const plan = planImport([inFile('rules/b.yml', low)], before, {
    isImported: (file) => file.startsWith('rules/'),
  });
  expect(plan).toMatchObject({ rules: [{ key: 'Load', value: { disabled: true } }], removed: [] });
});

test('a temporary copy replaces the rules of the previous copy, except a namesake with other series', () => {
  const before = storedBy(
    planImport(
      [low, high, shop].map((source) => inFile('/tmp/a1.yml', source)),
      [],
    ),
  );
  const sources = [high, rule('Load', 'load1 > 5'), mail].map((source) => inFile('/tmp/b2.yml', source));
  const plan = planImport(sources, before, { isVanished: (file) => file === '/tmp/a1.yml' });
  expect(actionsOf(plan)).toEqual(['updated Load.2', 'updated Load', 'created Down.2']);
  expect(plan).toMatchObject({ removed: [], unowned: ['Down'] });
  expect(planImport(sources, before).rules.every(({ action }) => action === 'created')).toBe(true);
});
