/**
 * Compares checks with a real blackbox exporter. docs/guides/checks.md lists the differences.
 * @module-tag blackbox-exporter
 */
import type { RequestListener } from 'node:http';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  createTestAuthority,
  startBlackboxExporter,
  startWebServer,
  type WebServer,
} from '../../../../../../tools/services/index.mjs';
import { checkOnce, readValues, type Values } from './checks.suite.ts';

const SLOW_MS = 300;
const TIMEOUT = '1s';
/** The root and the intermediate certificate each expire first in one of the chains. */
const authority = createTestAuthority({ rootDays: 100, intermediateDays: 200 });
const tls_config = { ca_file: authority.caFile };
const http = { preferred_ip_protocol: 'ip4', tls_config };

/** Each module of blackbox exporter, and the keys of the equivalent group of checks. */
const SETTINGS = {
  http: [{ prober: 'http', http }, tls_config],
  brief: [{ prober: 'http', http, timeout: TIMEOUT }, { labels: { __scrape_timeout__: TIMEOUT } }],
  untrusting: [{ prober: 'http' }, {}],
  status: [{ prober: 'http', http: { valid_status_codes: [503] } }, { status: 503 }],
  moved: [{ prober: 'http', http: { valid_status_codes: [302], follow_redirects: false } }, { status: 302 }],
  text: [{ prober: 'http', http: { fail_if_body_not_matches_regexp: ['come'] } }, { contains: 'come' }],
  tcp: [{ prober: 'tcp' }, {}],
  tls: [{ prober: 'tcp', tcp: { tls: true, tls_config } }, tls_config],
} as const;

const servers = new Map<string, WebServer>();
let exporter: { readonly url: string; readonly version: string; stop(): Promise<unknown> };

const respond: RequestListener = ({ url = '' }, response) => {
  const [, action, argument = ''] = url.split('/');
  if (action === 'slow') setTimeout(() => response.end('late'), SLOW_MS);
  else if (action === 'status') response.writeHead(Number(argument)).end();
  else if (action === 'to') response.writeHead(302, { location: servers.get(argument)?.url }).end();
  else if (action === 'hops' && argument !== '0')
    response.writeHead(302, { location: `/hops/${Number(argument) - 1}`, 'content-length': 0 }).end();
  else if (action === 'chunked') response.write('some', () => response.end('thing'));
  else if (action === 'reset') response.destroy();
  else if (action !== 'silent')
    response.setHeader('last-modified', 'Tue, 03 Mar 2026 10:00:00 GMT').end('welcome');
};

beforeAll(async () => {
  servers.set('plain', await startWebServer(respond));
  servers.set('secure', await startWebServer(respond, authority.issue(30)));
  servers.set('lasting', await startWebServer(respond, authority.issue(300)));
  servers.set('expired', await startWebServer(respond, authority.issue(-2)));
  servers.set('misnamed', await startWebServer(respond, authority.issue(30, 'DNS:other.example')));
  servers.set('refusing', await startWebServer(respond));
  const modules = Object.fromEntries(Object.entries(SETTINGS).map(([name, [module]]) => [name, module]));
  const started = await startBlackboxExporter({ modules });
  if (started.reason !== undefined) throw new Error(started.reason);
  exporter = started;
  console.error(`blackbox exporter ${exporter.version}`);
  await servers.get('refusing')?.stop();
});

afterAll(async () => {
  await exporter.stop();
  for (const server of servers.values()) await server.stop();
  authority.remove();
});

type Module = keyof typeof SETTINGS;

async function probeBoth(module: Module, name: string, path = ''): Promise<{ own: Values; real: Values }> {
  const { url, address } = servers.get(name) as WebServer;
  const isPort = module === 'tcp' || module === 'tls';
  const query = new URLSearchParams({ module, target: isPort ? address : url + path });
  const [response, { values }] = await Promise.all([
    fetch(`${exporter.url}/probe?${query.toString()}`),
    checkOnce(isPort ? `${module}://${address}` : url + path, SETTINGS[module][1]),
  ]);
  const text = await response.text();
  // These gauges of a TCP probe are about dialogues, which checks do not have.
  return { own: values, real: readValues(isPort ? text.replaceAll(/^probe_failed_due_to_.*/gm, '') : text) };
}

/** Removes the series that only one side has, and reduces a duration to its presence. */
function toComparable(values: Values, ...omitted: string[]): Values {
  const comparable: Values = {};
  for (const [series, value] of Object.entries(values)) {
    if (/^probe_(?:ip_addr_hash|failure_info)/.test(series) || omitted.includes(series)) continue;
    // Version 0.23, which Debian 12 has, lacks the cipher and the serial number.
    const isOld = exporter.version.startsWith('0.23.');
    if (isOld && series.startsWith('probe_tls_cipher_info')) continue;
    const key = isOld ? series.replace(/serialnumber="\w+",/, '') : series;
    comparable[key] = /duration_seconds|lookup_time/.test(series) ? Number(value >= 0) : value;
  }
  return comparable;
}

test.each<[string, number, Module, string, string?]>([
  ['a healthy server', 1, 'http', 'plain'],
  ['a healthy server with TLS', 1, 'http', 'secure'],
  ['a certificate that outlasts its issuers', 1, 'http', 'lasting'],
  ['a response without a length', 1, 'http', 'plain', '/chunked'],
  ['a response without content', 1, 'http', 'plain', '/status/204'],
  ['an error status', 0, 'http', 'plain', '/status/503'],
  ['an expected error status', 1, 'status', 'plain', '/status/503'],
  ['an unexpected success', 0, 'status', 'plain'],
  ['an expected text', 1, 'text', 'plain'],
  ['a missing text', 0, 'text', 'plain', '/chunked'],
  ['an error status without the text', 0, 'text', 'plain', '/status/500'],
  ['a refusing server', 0, 'http', 'refusing'],
  ['a server that closes the connection', 0, 'http', 'plain', '/reset'],
  ['a server that never responds', 0, 'brief', 'plain', '/silent'],
  ['10 redirects', 1, 'http', 'plain', '/hops/10'],
  ['11 redirects', 0, 'http', 'plain', '/hops/11'],
  ['an expected redirect', 1, 'moved', 'plain', '/hops/1'],
  ['a redirect to TLS', 1, 'http', 'plain', '/to/secure'],
  ['a redirect to a refusing server', 0, 'http', 'plain', '/to/refusing'],
  ['an open port', 1, 'tcp', 'plain'],
  ['a closed port', 0, 'tcp', 'refusing'],
  ['a port with TLS', 1, 'tls', 'secure'],
  ['a port without TLS', 0, 'tls', 'plain'],
])("%s has blackbox exporter's values", async (_, success, module, server, path) => {
  const { own, real } = await probeBoth(module, server, path);
  expect(real['probe_success']).toBe(success);
  expect(toComparable(own)).toEqual(toComparable(real));
});

test.each([
  ['plain', 1],
  ['refusing', 0],
])(
  "a redirect from TLS to a %s server has blackbox exporter's values, and also the expiry",
  async (to, success) => {
    const expiries = ['probe_ssl_earliest_cert_expiry', 'probe_ssl_last_chain_expiry_timestamp_seconds'];
    const { own, real } = await probeBoth('http', 'secure', `/to/${to}`);
    expect(real['probe_success']).toBe(success);
    expect(toComparable(own, ...expiries)).toEqual(toComparable(real));
    for (const expiry of expiries)
      expect(((own[expiry] as number) - Date.now() / 1_000) / 86_400).toBeCloseTo(30, 1);
  },
);

test('both count the delay of a slow server as processing', async () => {
  const { own, real } = await probeBoth('http', 'secure', '/slow');
  expect(toComparable(own)).toEqual(toComparable(real));
  for (const values of [own, real]) {
    const processing = values['probe_http_duration_seconds{phase="processing"}'] as number;
    // The server's timer is a lower bound under any load, apart from its rounding.
    expect(processing).toBeGreaterThan((0.9 * SLOW_MS) / 1_000);
    expect(values['probe_duration_seconds']).toBeGreaterThan(processing);
    expect(values['probe_http_duration_seconds{phase="tls"}']).toBeGreaterThan(0);
  }
});

test.each<[string, Module, string, number]>([
  ['an expired certificate', 'http', 'expired', -2],
  ['an expired certificate on a port', 'tls', 'expired', -2],
  ['a certificate for another name', 'http', 'misnamed', 30],
  ['a certificate of an unknown CA', 'untrusting', 'secure', 30],
])("%s has blackbox exporter's values, and also its expiry", async (_, module, server, days) => {
  const expiry = 'probe_ssl_earliest_cert_expiry';
  const { own, real } = await probeBoth(module, server);
  expect(real['probe_success']).toBe(0);
  expect(toComparable(own, expiry)).toEqual(toComparable(real));
  expect(((own[expiry] as number) - Date.now() / 1_000) / 86_400).toBeCloseTo(days, 1);
});
