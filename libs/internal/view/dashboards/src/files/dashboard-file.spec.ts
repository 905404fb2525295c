import { Fault } from '@ringwatch/kernel';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { seedCount } from '../../../../../../tools/services/seeds.mjs';
import { mayHoldDashboards, readDashboardFile } from '../index.ts';
import { importJson, SAMPLE, SAMPLE_V2 } from '../samples.suite.ts';

const RUNS = { numRuns: seedCount('CONVERT_RUNS', { quick: 50, full: 1_000 }) };
const read = (text: string) => readDashboardFile(Buffer.from(text), 'input');
const configMap = (data: object) => ({
  apiVersion: 'v1',
  data,
  kind: 'ConfigMap',
  metadata: { name: 'boards' },
});
const MAPS = [SAMPLE, SAMPLE_V2].map((sample) => configMap({ 'a.json': JSON.stringify(sample, null, 2) }));
const LIST = { apiVersion: 'v1', items: MAPS, kind: 'ConfigMapList' };
const PROVIDER = configMap({ 'dashboards.yaml': '{ "providers": [] }' });

test.each([
  ['a ConfigMapList', stringify(LIST)],
  ['a misspelt kind', stringify(LIST).replace('kind: ConfigMap', 'kind: configmap')],
  ['a List in JSON', JSON.stringify({ ...LIST, kind: 'List' })],
  ['a file from Windows', `\uFEFF# Boards\n${stringify(LIST)}`.replaceAll('\n', '\r\n')],
  [
    'several documents',
    [{ kind: 'Service' }, PROVIDER, MAPS[0], SAMPLE_V2].map((each) => stringify(each)).join('---\n'),
  ],
])('%s gives the same dashboards as their JSON files', (_, text) => {
  expect(read(text)).toEqual({ dashboards: [SAMPLE, SAMPLE_V2].map(importJson), errors: [] });
});

test('an invalid dashboard is named, and does not stop the others', () => {
  const map = configMap({ 'a.json': '{', 'b.json': JSON.stringify(SAMPLE) });
  expect(read(stringify({ ...map, binaryData: { 'c.json.gz': 'AA==' } }))).toMatchObject({
    dashboards: [{ key: 'shop' }],
    errors: [expect.stringContaining('input (boards/a.json)'), expect.stringContaining('binaryData')],
  });
});

test('only manifests with dashboards are selected from a folder', () => {
  const files = [LIST, SAMPLE_V2, PROVIDER].map((each) => stringify(each));
  expect(files.map(mayHoldDashboards)).toEqual([true, true, false]);
});

test.each([
  ['line 1: remove the Markdown fence', '```json\n{"panels": []}\n```'],
  ['remove the Markdown fence', '```yaml\nkind: ConfigMap\n```'],
  ['no ConfigMap with a key', stringify(PROVIDER)],
  ['line 2: a mapping has the key "kind" twice', 'kind: a\nkind: b'],
  ['remove the aliases', 'kind: &a [*a]'],
  ['remove the aliases', `kind: &a ${'x'.repeat(100_000)}\nb: [${'*a,'.repeat(100)}]`],
  ['the limit is 500', 'kind: Dashboard\n---\n'.repeat(501)],
])('a refusal says: %s', (cause, text) => {
  expect(() => read(text)).toThrow(cause);
});

/** An imported document must also be a valid file. */
function checkImportsOrRefuses(text: string): void {
  let file;
  try {
    file = read(text);
  } catch (error) {
    if (error instanceof Fault && error.detail.includes('input')) return;
    throw error;
  }
  expect(file.dashboards.length + file.errors.length).toBeGreaterThan(0);
  for (const { dashboard } of file.dashboards) expect(importJson(dashboard).dashboard).toEqual(dashboard);
}

test.each([
  ['classic', SAMPLE],
  ['V2', SAMPLE_V2],
  ['manifest', LIST],
])('a %s file with values of any type imports or is refused', async (_, sample) => {
  const text = JSON.stringify(sample);
  const position = fc.nat(text.replaceAll(/"(\\.|[^"\\])*"/g, '').split(/[,[{]/).length).map(String);
  const replacement = fc.oneof(
    fc.jsonValue({ maxDepth: 2 }),
    fc.constantFrom('constructor', '/(/', '$job', 1e308, -1, { toString: 1 }),
  );
  const property = fc.property(fc.dictionary(position, replacement, { maxKeys: 4 }), (changes) => {
    let at = 0;
    const changed: unknown = JSON.parse(text, (_, value) => (++at in changes ? changes[at] : value));
    checkImportsOrRefuses(JSON.stringify(changed));
  });
  await expect(fc.assert(property, RUNS)).resolves.toBeUndefined();
});

test('edited YAML imports or is refused', async () => {
  const map = configMap({ 'a.json': '{\n  "panels": []\n}' });
  const text = `${stringify({ kind: 'List', items: [map, map] })}---\ntitle: A\npanels: [{type: text}]\n`;
  const insertion = fc.constantFrom(
    '',
    '\n',
    '\t',
    ': ',
    '- ',
    '&a1 ',
    '*a1 ',
    '<<: ',
    '"',
    '[',
    '{{',
    '|',
    '---\n',
    '!!binary ',
    '!!set ',
    '? ',
    '.nan',
  );
  const edits = fc.array(fc.tuple(fc.nat(text.length), fc.nat(8), insertion), { maxLength: 3 });
  const property = fc.property(edits, (list) => {
    checkImportsOrRefuses(
      list.reduce((edited, [at, cut, added]) => edited.slice(0, at) + added + edited.slice(at + cut), text),
    );
  });
  await expect(fc.assert(property, RUNS)).resolves.toBeUndefined();
});
