import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ringwatch } from './command-line.suite.ts';

const RECEIVERS = `templates: ['*.tmpl']
receivers: [{name: a, type: slack, url_file: url, text: '{{ template "a.tmpl" . }}'}]`;

function check(template: string): ReturnType<typeof ringwatch> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-check-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = { 'r.yml': RECEIVERS, 'a.tmpl': template, url: 'http://127.0.0.1:1' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return ringwatch('check-config', join(folder, 'r.yml'));
}

test('check-config accepts a receivers file with its template files', async () => {
  const { stdout, error } = await check('{{ range .Alerts }}{{ since .StartsAt }}{{ end }}');
  expect(error).toBeUndefined();
  expect(stdout).toContain('1 receiver, 0 inhibition rules, 1 template file');
});

test.each(['upper .Status', 'now.Tomorrow', '.Alert', 'template "absent"'])(
  'check-config refuses {{ %s }} with its line',
  async (action) => {
    const { stdout, error } = await check(`{{ if .CommonLabels.rare }}\n{{ ${action} }}{{ end }}`);
    expect(stdout).toContain('a.tmpl:2:');
    expect(String(error)).toContain('correct or remove the refused settings');
  },
);

function checkFile(name: string, text: string): ReturnType<typeof ringwatch> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-check-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, name), text);
  return ringwatch('check-config', join(folder, name));
}

test.each([
  ['targets.yml', '\uFEFF# web\r\n---\r\n- targets: [a:9100, b:9100]\r\n'],
  ['targets.json', '[{"targets": ["a:9100", "b:9100"]}]'],
])('check-config accepts the target file %s', async (name, text) => {
  expect(await checkFile(name, text)).toEqual({ stdout: '2 targets, 1 job\n', stderr: '' });
});

test.each([
  ['- targets: ["http://a:9100"]', 'group 1: '],
  ['- target: [a:9100]', 'unknown key "target"'],
])('check-config refuses the target file %j with its cause', async (text, cause) => {
  const { stdout, error } = await checkFile('targets.yml', text);
  expect(stdout).toContain(cause);
  expect(String(error)).toContain('correct the listed problems');
});

const numbered = (count: number, format: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => format(i)).join('');

test.each([
  [
    'too many checks',
    `- checks:\n${numbered(10_001, (i) => `  - http://h${i}\n`)}`,
    '(limit 10000 per agent)',
  ],
  ['too many bytes', `- targets: [a:1]\n${'# é\n'.repeat(2 ** 20)}`, '(limit 4194304); split it'],
])('check-config names the limit of a target file with %s', { timeout: 30_000 }, async (_, text, limit) => {
  const { stdout, error } = await checkFile('targets.yml', text);
  expect(stdout.trimEnd().split('\n').slice(0, -1)).toEqual([expect.stringContaining(limit)]);
  expect(String(error)).toContain('correct the listed problems');
});

test.each([
  ['rules', '{alert: A, expr: up}', 'the files have 20001 rules (limit 20000)'],
  [
    'values',
    `{alert: A, expr: up, labels: {${numbered(50, (i) => `l${i}: a, `)}}}`,
    'limit of 250000 values',
  ],
])('rules check names only the limit of too many %s', { timeout: 60_000 }, async (_, rule, limit) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-check-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'rules.yml');
  writeFileSync(path, `groups:\n- name: g\n  rules:\n  - &r ${rule}\n${'  - *r\n'.repeat(20_000)}`);
  const { stdout } = await ringwatch('rules', 'check', path);
  expect(stdout.trimEnd().split('\n')).toEqual([expect.stringContaining(limit)]);
});
