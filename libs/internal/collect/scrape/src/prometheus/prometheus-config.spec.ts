import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { JobTargets } from './job-targets.ts';
import { checkAccepted, externalLabelsOf, formatFinding, loadPrometheusConfig } from './prometheus-config.ts';
import { runOurs, serve, tempFile } from './side-by-side.suite.ts';

const JOB = 'scrape_configs:\n- job_name: a\n  ';
const load = (text: string | Buffer) => loadPrometheusConfig(tempFile('prometheus.yml', text), 'all');

test.each([
  ['remote_write:\n- url: http://u:hunter2@a', ':1: ignored: remote_write: samples go'],
  [
    `${JOB}ec2_sd_configs: [{secret_key: hunter2}]`,
    ':3: refused: scrape_configs[0].ec2_sd_configs: this discovery',
  ],
  ['otlp: {promote_resource_attributes: [a]}', "config set brokers/settings 'promoteResourceAttributes="],
  ['- targets: [a]', 'name a target file in file_sd_configs'],
  ['groups: [{name: a}]', 'groups: this is a rule file'],
  [`${JOB}scrape_intervall: 1s`, 'scrape_intervall: unknown setting'],
  [`${JOB}basic_auth: {password:hunter2}`, 'password:…: unknown setting'],
  [`${JOB}scrape_interval: 15`, 'such as 30s, got "15"'],
  [`${JOB}scrape_timeout: 2m`, 'exceeds the scrape interval of 60s'],
  [`${JOB}static_configs: [{targets: ["http://u:hunter2@a"]}]`, 'expected host:port'],
  [`${JOB}relabel_configs: [{action: keep, regex: "("}]`, 'missing closing )'],
  [`${JOB}relabel_configs: [{source_labels: [a]}]`, 'target_label: the action replace needs it'],
  [`${JOB}tls_config: {key: hunter2}`, 'set both a client certificate and its key'],
  [`${JOB}\n- job_name: a`, ':4: refused: scrape_configs[1].job_name: another job'],
  [`${JOB}kubernetes_sd_configs: [{role: pod, selectors: [{role: node}]}]`, 'only with attach_metadata.node'],
  [`${JOB}honor_labels: maybe`, 'expected true or false'],
  ['```yaml\nglobal:\n```', 'remove the Markdown fence'],
  ['global:\n  scrape_interval:\u00A015s', 'space'],
])('%j has a finding with its line and without secrets', async (text, message) => {
  const lines = (await load(text)).findings.map(formatFinding).join('\n');
  expect(lines).toContain(message);
  expect(lines).not.toContain('hunter2');
});

test.each([
  'docker_sd_configs: [{host: h}]',
  'ec2_sd_configs: [{region: r}], static_configs: [{targets: ["a:1"]}]',
  'kubernetes_sd_configs: [{role: pod, kubeconfig_file: k}]',
  'oauth2: {client_id: c}',
  'http_sd_configs: [{url: "http://a", basic_auth: {password_ref: r}}]',
  'proxy_url: "socks5://a:1"',
])('a job with %s is refused with the flag that skips it', async (settings) => {
  const file = tempFile('prometheus.yml', `scrape_configs: [{job_name: a, ${settings}}, {job_name: b}]`);
  const refused = await loadPrometheusConfig(file, 'all');
  expect(() => checkAccepted(refused)).toThrow('without "a", set --skip-unsupported-jobs');

  const config = await loadPrometheusConfig(file, 'all', { skipsUnsupportedJobs: true });
  expect(config).toMatchObject({ jobs: [{ name: 'b' }], skippedJobs: ['a'] });
  expect(config.findings.filter(({ verdict }) => verdict !== 'supported')).toMatchObject([
    { verdict: 'ignored', message: expect.stringContaining('the job "a" is skipped: ') },
  ]);
});

test.each([`${JOB}scrape_intervall: 1s`, 'alerting: {alertmanagers: [{ec2_sd_configs: [{region: r}]}]}'])(
  '%j is refused even if unsupported jobs are skipped, and its error does not name that flag',
  async (text) => {
    for (const skipsUnsupportedJobs of [false, true]) {
      const config = await loadPrometheusConfig(tempFile('a.yml', text), 'all', { skipsUnsupportedJobs });
      expect(() => checkAccepted(config)).toThrow(/refused: [^\n]*$/);
    }
  },
);

test('paths start at the file, and jobs inherit the global settings', async () => {
  const text = `global: {scrape_interval: 5s, sample_limit: 7,
  external_labels: {site: "\${SITE}$$", none: $UNSET_SITE}}
scrape_config_files: ["jobs (1)*.yml"]
rule_files: [a.rules, "none/*.yml"]
alerting: {alertmanagers: [{path_prefix: am, basic_auth: {username: u, password: "p,%"},
  static_configs: [{targets: ["a:1"]}]}]}`;
  const file = tempFile('prometheus.yml', Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'));
  writeFileSync(join(dirname(file), 'jobs (1).yml'), JOB);
  const config = await loadPrometheusConfig(file, 'all');

  expect(config.findings.filter(({ verdict }) => verdict !== 'supported')).toEqual([]);
  expect(config.jobs).toMatchObject([
    { name: 'a', intervalMs: 5_000, timeoutMs: 5_000, limits: { sample_limit: 7 } },
  ]);
  expect(config.ruleFiles).toEqual([join(dirname(file), 'a.rules')]);
  expect(externalLabelsOf(config, { SITE: 'east' })).toEqual({ site: 'east$' });
  expect(config.alertmanagers).toMatchObject([
    { path: '/am/api/v2/alerts', http: { basicAuth: { username: 'u', password: 'p,%' } } },
  ]);
});

test('an edited file is refused or yields jobs that run', { timeout: 60_000 }, async () => {
  const valid = `${JOB}params: {a: [b]}\n  relabel_configs:
  - {action: hashmod, modulus: 2, target_label: t}
  - {regex: "(a)?", target_label: __scheme__}\n  body_size_limit: 1KB\n  scrape_interval: 10s\n`;
  const file = tempFile('prometheus.yml', '');
  let accepted = 0;
  const inserted = fc.constantFrom('', '0', '(', '[', ': ', '\n', '~', '*a', '-');
  const property = fc.property(fc.nat(valid.length), fc.nat(2), inserted, async (at, removed, text) => {
    writeFileSync(file, valid.slice(0, at) + text + valid.slice(at + removed));
    const { jobs, findings } = await loadPrometheusConfig(file, 'all');
    if (findings.some(({ verdict }) => verdict === 'refused')) return;
    for (const job of jobs) accepted += new JobTargets(job).update([{ __address__: 'a:1' }]).targets.length;
  });
  await fc.assert(property, { numRuns: caseCount(500), seed: 1 });
  expect(accepted).toBeGreaterThan(10);
});

test(
  'a reload applies new rules and limits, and an invalid file keeps the running jobs',
  { timeout: 60_000 },
  async () => {
    const address = await serve((_, response) => response.end('m 1\nn{a="long"} 2\n'));
    const valid = `${JOB}scrape_interval: 500ms\n  static_configs: [{targets: ["${address}"]}]\n  `;
    const { file, reloader, scraper, series, targets } = await runOurs(valid);
    const names = () => Object.keys(series).flatMap((key) => /^\w\b/.exec(key) ?? []);
    const reload = (text: string): Promise<void> => {
      writeFileSync(file, text);
      return reloader.reload();
    };
    await expect.poll(names).toEqual(['m', 'n']);
    await reload('scrape_configs: [');
    expect([reloader.problem, targets().length]).toEqual([expect.stringContaining('invalid YAML'), 1]);
    await reload(`${valid}metric_relabel_configs: [{source_labels: [__name__], regex: m, action: drop}]`);
    expect(reloader.problem).toBeUndefined();
    await expect.poll(names).toEqual(['n']);
    await reload(`${valid}label_limit: 3`);
    await expect.poll(() => scraper.countTargets('down')).toBe(1);
    await reload('global:');
    await expect.poll(() => series).toEqual({});
  },
);
