/** Published rule files and their templates, in a default system and in a running Prometheus. */
// @module-tag prometheus
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Rule } from '@ringwatch/alerting';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { startPrometheus } from '../../../../tools/services/index.mjs';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { required } from '../prometheus/reference-programs.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { corpusFolder } from '../reference/host-rules.ts';
import { listRules } from './alert-history.ts';
import { TEMPLATE_CASES } from './template-cases.ts';

const WAIT = { timeout: 90_000, interval: 1_000 };
const EXTERNAL_URL = 'http://monitoring.example/prefix';
const VALUES = ['0.5', '1234567.891', 'NaN'];
const TEMPLATES_PER_RULE = 25;

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-published-'));
let system: Launched;

async function cli<T>(...words: string[]): Promise<T> {
  return JSON.parse((await ringwatch('--broker', system.broker, '--json', 'rules', ...words)).stdout) as T;
}

const evaluated = () => listRules(`${system.url}prometheus`);

/** Both systems record the same series, and raise an alert with all templates for each of them. */
function ruleFileOf(templates: readonly string[]): string {
  const series = VALUES.map((value, index) => ({
    record: 'm',
    expr: `vector(${value})`,
    labels: { index: `${index}`, instance: 'web.example:9100', job: 'node' },
  }));
  const alerts = [];
  for (let from = 0; from < templates.length; from += TEMPLATES_PER_RULE) {
    const texts = templates.slice(from, from + TEMPLATES_PER_RULE);
    const names = new Set(
      Array.from(texts.join().matchAll(/[lL]abels\.(\w+)/g), ([, name]) => name as string),
    );
    const added = [...names].filter((name) => !['index', 'instance', 'none', '__name__'].includes(name));
    // The last series keeps lacking the labels.
    const expr = added.reduce(
      (inner, name) => `label_replace(${inner}, "${name}", "${name} $1", "index", "([01])")`,
      'm',
    );
    alerts.push({
      alert: `Compared${from}`,
      expr,
      annotations: Object.fromEntries(texts.map((text, i) => [`t${from + i}`, text])),
    });
  }
  const file = join(folder, 'compared.yml');
  writeFileSync(
    file,
    JSON.stringify({ groups: [{ name: 'compared', interval: '3s', rules: [...series, ...alerts] }] }),
  );
  return file;
}

/** The two systems word their errors differently. */
async function outputsAt(url: string, templates: readonly string[]) {
  const rules = (await listRules(url)).filter(({ name }) => name.startsWith('Compared'));
  const outputs = rules
    .flatMap(({ alerts }) => alerts)
    .flatMap(({ labels, annotations }) =>
      Object.entries(annotations).map(([name, output]) => [
        `${templates[Number(name.slice(1))]} for series ${labels['index']}`,
        output.replace(/^(<error expanding template):.*/s, '$1'),
      ]),
    );
  expect(outputs).toHaveLength(VALUES.length * templates.length);
  return Object.fromEntries(outputs);
}

async function outputsOf(templates: readonly string[]) {
  const file = ruleFileOf(templates);
  const configuration = JSON.stringify({ global: { external_labels: { site: 'a=b' } }, rule_files: [file] });
  const args = [`--web.external-url=${EXTERNAL_URL}`, '--web.route-prefix=/'];
  const prometheus = await required(startPrometheus({ configuration, args }));
  onTestFinished(() => prometheus.stop());
  await cli('import', '--prune', file);
  const expected = await vi.waitFor(() => outputsAt(prometheus.url, templates), WAIT);
  const actual = await vi.waitFor(() => outputsAt(`${system.url}prometheus`, templates), WAIT);
  return { actual, expected };
}

beforeAll(async () => {
  vi.stubEnv('RINGWATCH_EXTERNAL_URL', EXTERNAL_URL);
  vi.stubEnv('RINGWATCH_EXTERNAL_LABEL', 'site=a=b');
  system = await launch('--demo', '0');
  vi.unstubAllEnvs();
});

afterAll(async () => {
  await stopLaunchers();
  rmSync(folder, { recursive: true });
});

test('the template language prints the output of Prometheus', async () => {
  const { actual, expected } = await outputsOf(TEMPLATE_CASES);
  expect(actual).toEqual(expected);
});

test.skipIf(corpusFolder === undefined)(
  'all published files import together, and their annotations equal those of Prometheus',
  async () => {
    const directory = join(corpusFolder as string, 'rules');
    for (const wanted of ['created', 'unchanged']) {
      const { rules } = await cli<{ rules: { action: string }[] }>('import', '--as', 'published', directory);
      expect(new Set(rules.map(({ action }) => action))).toEqual(new Set([wanted]));
    }
    const { rules } = await cli<{ rules: Rule[] }>('list');
    const published = rules.filter(({ file }) => file?.startsWith('published/'));
    expect(published.length).toBeGreaterThan(1_000);
    // The gateway adds rules of its own.
    await expect.poll(async () => (await evaluated()).length, WAIT).toBeGreaterThanOrEqual(rules.length);
    await expect
      .poll(async () => (await evaluated()).filter(({ health }) => health !== 'ok'), WAIT)
      .toEqual([]);
    const texts = published.flatMap(({ labels, annotations }) => [
      ...Object.values(labels),
      ...Object.values(annotations),
    ]);
    const { actual, expected } = await outputsOf([...new Set(texts.filter((text) => text.includes('{{')))]);
    expect(actual).toEqual(expected);
  },
);

test('--prune deletes the rules of a file that its directory no longer has', async () => {
  const directory = mkdtempSync(join(folder, 'teams-'));
  for (const job of ['mail', 'shop'])
    writeFileSync(
      join(directory, `${job}.yml`),
      `groups: [{ name: g, rules: [{ alert: Team, expr: '${job} == 0' }] }]`,
    );
  await cli('import', join(directory, 'mail.yml'));
  expect(await cli('import', '--prune', join(directory, 'shop.yml'))).toMatchObject({ pruned: [] });
  rmSync(join(directory, 'mail.yml'));
  expect(await cli('import', directory)).toMatchObject({ leftover: ['Team'], pruned: [] });
  expect(await cli('import', '--prune', directory)).toMatchObject({ leftover: [], pruned: ['Team'] });
  await expect
    .poll(async () => (await evaluated()).filter(({ name }) => name === 'Team'), WAIT)
    .toMatchObject([{ query: 'shop == 0' }]);
});
