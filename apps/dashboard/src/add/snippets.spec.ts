import { expect, test } from 'vitest';
import {
  checkSnippet,
  checkUrlOf,
  receiverSnippet,
  refuseCheckUrl,
  refuseStatuses,
  refuseTargetAddress,
  targetSnippet,
} from './file-snippets.ts';
import { credentialsSnippet } from './sender-snippets.ts';
import { subtractTargets } from './series-sources.ts';

test('a URL becomes an address with the labels of its scheme, path and parameters', () => {
  expect(targetSnippet('HTTPS://[fd00::1]:9115/probe?module=http%202xx', 'null')).toBe(
    [
      '- targets: ["[fd00::1]:9115"]',
      '  labels:',
      '    job: "null"',
      '    __scheme__: https',
      '    __metrics_path__: "/probe"',
      '    __param_module: "http 2xx"',
      '',
    ].join('\n'),
  );
});

test.each(['web:9100', 'http://web:9100', 'web:9100/', 'http://web:9100/metrics'])(
  '%s needs no further label',
  (address) => {
    expect(targetSnippet(address, 'node')).toBe('- targets: ["web:9100"]\n  labels:\n    job: node\n');
  },
);

test.each([
  ['shop.example', 'https://shop.example'],
  ['shop.example:443', 'https://shop.example:443'],
  ['db-7:5432', 'tcp://db-7:5432'],
  ['web-1:8080/health', 'http://web-1:8080/health'],
  ['tls://mail:465', 'tls://mail:465'],
])('the address %s is checked as %s', (address, url) => {
  expect(checkUrlOf(address)).toBe(url);
});

test('a check has only the given options, and their texts stay texts', () => {
  const fields = { url: 'https://a', status: '', contains: '', caFile: '' };
  expect(checkSnippet(fields)).toBe('- checks: ["https://a"]\n');
  expect(checkSnippet({ ...fields, status: '200, 401', contains: '"ok": #1', caFile: 'ca.pem ' })).toBe(
    '- checks: ["https://a"]\n  status: [200, 401]\n  contains: "\\"ok\\": #1"\n  ca_file: "ca.pem"\n',
  );
});

test.each([
  ['200 to 299', ''],
  ['2XX', ''],
  ['401', '  status: 401\n'],
  ['200-202, 401', '  status: [200, 201, 202, 401]\n'],
])('the expected status %j is written as %j', (status, line) => {
  expect(refuseStatuses(status)).toBeUndefined();
  expect(checkSnippet({ url: 'a', status, contains: '', caFile: '' })).toBe(`- checks: [a]\n${line}`);
});

test.each(['ok', '99', '600', '299 to 200', '200 to'])('the expected status %j is refused', (status) => {
  expect(refuseStatuses(status)).toContain('from 200 to 599');
});

test.each([
  ['http://user:secret@db:9100/metrics', 'cannot hold a login'],
  ['user:se/cret@db:9100', 'cannot hold a login'],
  ['ftp://db:21', 'Enter one address'],
  ['a:1, b:1', 'Enter one address'],
  ['db:70000', 'Enter one address'],
  ['/metrics', 'Enter one address'],
])('the exporter %s is refused', (address, remedy) => {
  expect(refuseTargetAddress(address)).toContain(remedy);
});

test.each([':9100', '[::1]:9100/a@b?c=d@e#f', 'https://db'])('the exporter %s is accepted', (address) => {
  expect(refuseTargetAddress(address)).toBeUndefined();
});

test.each([
  ['icmp://db', 'Enter one URL'],
  ['https://a b', 'Enter one URL'],
  ['tcp://db', 'Enter tcp://HOST:PORT'],
  ['tls://db:465/mail', 'Enter tls://HOST:PORT'],
  ['https://user:12/34@db', 'percent-encode'],
  ['https://user:5%@db', '%25'],
])('the check %s is refused', (url, remedy) => {
  expect(refuseCheckUrl(url)).toContain(remedy);
});

test('a further receiver gets a free name and its own secret, and repeats no top-level key', () => {
  expect(receiverSnippet('slack', ['slack', 'slack-2'], false)).toEqual({
    secretFile: 'slack-3.url',
    text: '  - name: slack-3\n    type: slack\n    url_file: slack-3.url\n',
  });
});

test("the server's paths stay single words of the shell", () => {
  expect(credentialsSnippet('otlp', '/my data/access.json', '/$HOME/ca.pem')).toMatch(
    /--file '\/my data\/access.json' .*\ncp '\/\$HOME\/ca.pem' /,
  );
});

test('a job counts as pushed only with more instances than the agents scrape', () => {
  const jobs = new Map(Object.entries({ node: 3, scraped: 1, pushed: 1 }));
  const targets = ['node', 'scraped', 'new'].map((job) => ({ labels: { job } }));
  expect(Object.fromEntries(subtractTargets(jobs, targets))).toEqual({ node: 2, pushed: 1 });
});
