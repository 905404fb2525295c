/** Each configuration and rule file that promtool accepts must load here. */
// @module-tag prometheus
// @module-tag victoria-metrics
import { spawnSync } from 'node:child_process';
import { parseYamlValues, YamlTree } from '@ringwatch/yaml-tree';
import { expect, test } from 'vitest';
import { ensurePrometheusPrograms } from '../../../../../../tools/services/index.mjs';
import { importWithBug, type PlantedBug } from '../../../../../../tools/services/planted-bug.mjs';
import { formatFinding, loadPrometheusConfig } from '../prometheus/prometheus-config.ts';
import { tempFile } from '../prometheus/side-by-side.suite.ts';
import { seededChoice, SEEDS } from './choices.suite.ts';
import { randomYaml, type Value } from './yaml-layouts.suite.ts';

const LAYOUTS = 100;
const words = (text: string): string[] => text.split(/\s+/);
const inJob = (setting: string): string => `scrape_configs: [{job_name: a, ${setting}}]`;

const HTTP_KEYS = words(`proxy_url no_proxy proxy_connect_header proxy_from_environment oauth2 basic_auth
  authorization bearer_token bearer_token_file tls_config http_headers follow_redirects enable_http2`);
const SHARED_KEYS = words(`scrape_interval scrape_timeout scrape_protocols body_size_limit sample_limit
  keep_dropped_targets metric_name_validation_scheme scrape_failure_log_file`);
const JOB_KEYS = words(`scheme metrics_path params honor_labels fallback_scrape_protocol static_configs
  file_sd_configs dns_sd_configs ec2_sd_configs relabel_configs metric_relabel_configs`);
const RULE_KEYS = words('source_labels target_label separator regex modulus replacement');

/** Each key is tried with each empty value, in the place of `@`. */
const OPTIONAL_KEYS: readonly (readonly [template: string, keys: readonly string[]])[] = [
  ['@', words('global alerting rule_files scrape_configs scrape_config_files remote_write storage')],
  ['global: {@}', [...SHARED_KEYS, 'external_labels', 'evaluation_interval']],
  [
    'alerting: {alertmanagers: [{@}]}',
    [...HTTP_KEYS, ...words('relabel_configs dns_sd_configs scheme path_prefix')],
  ],
  [inJob('@'), [...HTTP_KEYS, ...SHARED_KEYS, ...JOB_KEYS]],
  [inJob('basic_auth: {username: u}, @'), HTTP_KEYS],
  [inJob('basic_auth: {username: u, @}'), words('password password_file password_ref username_file')],
  [inJob('tls_config: {@}'), words('ca ca_file ca_ref cert_file key_file server_name min_version')],
  [inJob('static_configs: [{@}]'), ['targets', 'labels']],
  [inJob('relabel_configs: [{action: labeldrop, @}]'), RULE_KEYS],
  [inJob('relabel_configs: [{action: Keep, @}]'), RULE_KEYS],
];
const REGEXES = [
  ...words(
    String.raw`(?<n>a) (?P<n>a) \Qa.b\E [[:alpha:]]+ \pL\p{Greek} a{,2} { a] []a]
    [\d-x] \_\-\/ (?U)a* \x{e9} \Aa\z a|`,
  ),
  Array.from({ length: 2_000 }, (_, i) => `metric_number_${i}`).join('|'),
];
const SPELLINGS = [
  ...words('1_000 1e4 0x10 0b11 010 +5 2.5 18446744073709551615').map((n) => inJob(`sample_limit: ${n}`)),
  ...words('0 1.5MB 1MB512KB .5GiB 1PB +1KB -1B').map((size) => inJob(`body_size_limit: ${size}`)),
  ...words('Yes ON n False').map((flag) => inJob(`honor_labels: ${flag}`)),
  ...words('0 0s 1w 1h30m').map((time) => inJob(`scrape_interval: ${time}`)),
  ...words('1ms 1y').map((time) => inJob(`file_sd_configs: [{files: [a.json], refresh_interval: ${time}}]`)),
  ...REGEXES.map((regex) => inJob(`relabel_configs: [{action: keep, regex: '${regex}'}]`)),
  inJob('static_configs: [{targets: ["a:1, b:1", 80], labels: {1: 2}}]'),
  'scrape_config_files: [missing.yml, "missing/*.yml"]',
  'global:\n---\nunknown: 1',
  '# only a comment',
];

/** Returns the texts that promtool accepts, each with its file. */
async function filterAccepted(kind: 'config' | 'rules', texts: readonly string[]) {
  const programs = await ensurePrometheusPrograms();
  if (programs.reason !== undefined) throw new Error(programs.reason);
  const inputs = texts.map((text) => ({ text, file: tempFile('input.yml', text) }));
  const { stdout } = spawnSync(programs.paths.promtool, ['check', kind, ...inputs.map(({ file }) => file)], {
    encoding: 'utf8',
  });
  const passed = stdout.split('Checking ').filter((report) => report.includes('SUCCESS'));
  return inputs.filter(({ file }) => passed.some((report) => report.startsWith(file)));
}

async function listRefusals(
  inputs: readonly { text: string; file: string }[],
  load = loadPrometheusConfig,
): Promise<string[]> {
  const refusals: string[] = [];
  for (const { text, file } of inputs) {
    const { findings } = await load(file, 'all');
    const refusal = findings.find(({ verdict }) => verdict === 'refused');
    if (refusal !== undefined) refusals.push(`${text.slice(0, 1_000)} => ${formatFinding(refusal)}`);
  }
  return refusals;
}

test('an optional setting may be empty', async () => {
  const texts = OPTIONAL_KEYS.flatMap(([template, keys]) =>
    keys.flatMap((key) => ["''", '~', '[]', '{}'].map((value) => template.replace('@', `${key}: ${value}`))),
  );
  const accepted = await filterAccepted('config', texts);
  expect(accepted.length).toBeGreaterThan(texts.length / 4);
  expect(await listRefusals(accepted)).toEqual([]);
});

test("numbers, sizes, durations and regular expressions may have Go's spellings", async () => {
  const accepted = await filterAccepted('config', SPELLINGS);
  expect(accepted.map(({ text }) => text)).toEqual(SPELLINGS);
  expect(await listRefusals(accepted)).toEqual([]);
});

test.each(SEEDS)('the configurations of seed %i load', async (seed) => {
  const choose = seededChoice(seed);
  const groups: Value = [{ targets: ['a:1', 'b:1'], labels: { note: "it's a # b" } }, { targets: ['c:1'] }];
  const config = {
    scrape_configs: [{ static_configs: groups, job_name: 'a b' }],
    global: { scrape_interval: '1m' },
  };
  const accepted = await filterAccepted(
    'config',
    Array.from({ length: LAYOUTS }, () => randomYaml(config, choose)),
  );
  expect(accepted.length).toBeGreaterThan(LAYOUTS / 2);
  expect(await listRefusals(accepted)).toEqual([]);
});

test.each(SEEDS)('the rule files of seed %i keep their values', async (seed) => {
  const choose = seededChoice(seed);
  const rule = { alert: 'A', annotations: { summary: "it's down # since - now" }, expr: 'up == 0' };
  const rules: Value = { groups: [{ rules: [rule, { record: 'b', expr: 'a - 1' }], name: 'g' }] };
  const accepted = await filterAccepted(
    'rules',
    Array.from({ length: LAYOUTS }, () => randomYaml(rules, choose)),
  );
  expect(accepted.length).toBeGreaterThan(LAYOUTS / 2);
  for (const { text } of accepted) {
    const { errors } = new YamlTree(text);
    expect({ text, errors, ...parseYamlValues(text, 'text') }).toEqual({ text, errors: [], values: [rules] });
  }
});

test.for<PlantedBug>([
  ['prometheus/section.ts', 'true|yes|on|y', 'true'],
  ['prometheus/section.ts', 'if (!ms) return', 'return'],
])('the spellings find a bug in %s: %s', { tags: ['full'] }, async (bug) => {
  const planted = await importWithBug<{ loadPrometheusConfig: typeof loadPrometheusConfig }>(
    new URL('..', import.meta.url),
    bug,
    'prometheus/index.ts',
  );
  expect(
    await listRefusals(await filterAccepted('config', SPELLINGS), planted.loadPrometheusConfig),
  ).not.toEqual([]);
});
