import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { createTestAuthority } from '../../../../../../tools/services/index.mjs';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { inspectTargetFile } from '../discovery/inspect-target-file.ts';
import { parseTargetFile, readTargetGroups } from '../discovery/target-file.ts';
import { describeTarget } from '../listing/target-report.ts';
import { parseChecks } from './checks.suite.ts';

const FILE = '/etc/ringwatch/targets.yml';

test("checks have their URL as instance, and belong to the agent's host", async () => {
  const { targets, problems } = await parseChecks(`
- targets: [db-7:9100]
- checks: [HTTPS://Example.com, "tcp://db-7:5432", "tls://[::1]:80/"]
- checks: https://bücher.example/a?b=c
  labels: { job: shop, instance: db-7, __scrape_timeout__: 2s }
  status: [200, 401]
  contains: 42
  ca_file: certs/ca.pem
`);
  expect(problems).toEqual([]);
  expect(targets.map(({ hostId, labels }) => `${hostId} ${labels['job']} ${labels['instance']}`)).toEqual([
    'db-7 targets db-7:9100',
    'web-1 checks https://example.com',
    'web-1 checks tcp://db-7:5432',
    'web-1 checks tls://[::1]:80',
    'web-1 shop db-7',
  ]);
  expect(targets.at(-1)).toMatchObject({
    url: 'https://xn--bcher-kva.example/a?b=c',
    timeoutMs: 2_000,
    check: { statuses: [200, 401], text: '42', caFile: '/etc/ringwatch/certs/ca.pem' },
  });
});

test.each([
  ['example.com', 'use http://HOST/PATH'],
  ['icmp://db-7', 'scrape a blackbox exporter'],
  ['dns://db-7', 'scrape a blackbox exporter'],
  ['tls://db-7', 'expected tls://HOST:PORT'],
  ['tcp://db-7:5432/orders', 'expected tcp://HOST:PORT'],
  ['tcp://db-7:70000', 'the URL is malformed'],
  ['http://a http://b', 'the URL is malformed'],
  ['http://user:12/34@db-7', 'percent-encode'],
  ['http://user:5%@db-7', 'write % in the credentials as %25'],
  ['http://good?another', 'the same labels as an earlier check'],
])('the check %s is skipped, with its line and a remedy', async (url, remedy) => {
  const { targets, problems } = await parseChecks(`- checks:\n  - http://good\n  - ${url}\n`);
  expect(targets).toHaveLength(1);
  expect(problems).toEqual([expect.stringContaining(remedy)]);
  expect(problems[0]).toContain(`${FILE}, line 3: `);
});

test.each([
  ['checks: ["tcp://a:1"]\n  contains: ok', 'apply only to HTTP'],
  ['checks: ["http://a"]\n  labels: { host_name: db-7 }', "belongs to its agent's host"],
  ['checks: ["http://a"]\n  labels: { __param_module: icmp }', 'does not apply to checks'],
  ['targets: ["https://a"]', 'list it under "checks"'],
])('the group %j has no target', async (group, remedy) => {
  expect(await parseChecks(`- ${group}`)).toEqual({
    targets: [],
    problems: [expect.stringContaining(remedy)],
  });
});

test.each([
  ['checks: [http://a]\n  status: 2xx', 'line 3: "status" is "2xx"; use a number'],
  ['checks: [http://a]\n  contains:', 'line 3: "contains" must be a text'],
  ['checks: [http://a]\n  expect: ok', 'line 3: unknown key "expect"; use "checks", '],
  ['checks: [{ url: http://a }]', 'line 2: "checks" must be a list of URLs'],
  ['targets: [a:1]\n  checks: [http://a]', 'line 3: a group has both'],
  ['targets: [a]\n  check: http', 'line 3: unknown key "check"; list the URLs'],
  ['targets: [a]\n  module: icmp', 'line 3: the agent has no ICMP or DNS checks'],
])('the group %j is skipped, and stops no other', async (group, message) => {
  expect(await parseChecks(`- targets: [b:1]\n- ${group}\n- checks: [http://c]`)).toMatchObject({
    targets: [{ hostId: 'b' }, { url: 'http://c/' }],
    problems: [expect.stringContaining(`${FILE}, ${message}`)],
  });
});

test('a JSON file has line numbers too', async () => {
  const text = JSON.stringify([{ Checks: ['http://a', 'b'], status: 204 }], null, '\t');
  const { targets, problems } = await parseChecks(text, 'checks.json');
  expect(targets[0]?.check?.statuses).toEqual([204]);
  expect(problems[0]).toMatch(/^checks\.json, line 5: /);
});

test('neither a discovery response nor the file of a job can create a check', async () => {
  const groups = [{ checks: ['http://a'] }];
  expect(() => readTargetGroups(groups, 'the response', String)).toThrow('unknown key "checks"');
  const file = parseTargetFile('job.json', Buffer.from(JSON.stringify(groups)), String);
  await expect(file).rejects.toThrow('Checks need a file of --scrape-file');
});

test('check-config reports a ca_file that is missing or has no certificate', async () => {
  const authority = createTestAuthority();
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-checks-'));
  onTestFinished(() => authority.remove());
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'targets.yml');
  const files = [authority.caFile, 'absent.pem', 'targets.yml'];
  writeFileSync(path, files.map((file, i) => `- checks: [https://a${i}]\n  ca_file: ${file}\n`).join(''));
  expect((await inspectTargetFile(path))?.problems).toEqual([
    expect.stringContaining('line 4: cannot read the ca_file'),
    expect.stringMatching(/line 6: the ca_file .* has no certificate/),
  ]);
});

const SEED = 1;
const SECRET = '4711';
const NOISE = ['', '', '', '/', '?', '#', '@', ':', '%', '\\', ' ', '[', '%2f', 'é', '//'];

/** Returns a random URL whose secret appears in the result of `show`, or undefined. */
async function findLeak(show: (url: string) => Promise<string>): Promise<string | undefined> {
  const random = new SeededRandom(SEED);
  const pick = (choices: readonly string[]): string =>
    choices[Math.floor(random.next() * choices.length)] ?? '';
  for (let run = 0; run < caseCount(2_000); run++) {
    const secret = (): string => `${pick([SECRET, ''])}${pick(NOISE)}${pick(NOISE)}${SECRET}`;
    const scheme = pick(['http://', 'https://', 'https://', 'tcp://', 'icmp://', 'http:/', '']);
    const login = pick(['', `user:${secret()}@`, `${secret()}@`]);
    const url = `${scheme}${login}host${pick(['', ':80', '/a'])}${pick(['', `?key=${secret()}`])}`;
    if ((await show(url)).includes(SECRET)) return url;
  }
  return undefined;
}

test(`no label, listing or problem has the secret of a random URL (seed ${SEED})`, async () => {
  const show = async (url: string): Promise<string> => {
    const { targets, problems } = await parseChecks(JSON.stringify([{ checks: [url] }]), 'checks.json');
    return JSON.stringify([problems, targets.map((target) => describeTarget(target, 'up', undefined))]);
  };
  expect(await findLeak(show)).toBeUndefined();
});

test('the search for leaks finds a planted redaction that trusts the URL parser', async () => {
  const show = (text: string): Promise<string> => {
    const url = URL.parse(text);
    return Promise.resolve(url?.host ? url.host + url.pathname : '');
  };
  expect(await findLeak(show)).toContain(SECRET);
});
