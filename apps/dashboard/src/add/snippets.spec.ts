import { expect, test } from 'vitest';
import { checkSnippet, checkUrlOf, receiverSnippet, targetSnippet } from './file-snippets.ts';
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
