/**
 * A check and a real blackbox exporter judge the same odd responses and certificate chains.
 * @module-tag blackbox-exporter
 */
import { writeFileSync } from 'node:fs';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import {
  createTestAuthority,
  startBlackboxExporter,
  startWebServer,
  type TlsIdentity,
} from '../../../../../../tools/services/index.mjs';
import { checkOnce, readValues, type Values } from './checks.suite.ts';
import { serveRaw, SITES, TEXT } from './sites.suite.ts';

const EARLIEST = 'probe_ssl_earliest_cert_expiry';
const CHAIN = 'probe_ssl_last_chain_expiry_timestamp_seconds';

const authority = createTestAuthority();
const ca_file = `${authority.caFile}.trusted`;
const ca = (name: string, signer: string, days: number): string => authority.certify(name, signer, days).cert;
const SERVER = { extension: 'subjectAltName=IP:127.0.0.1' };

const root = ca('new-root', 'new-root', 300);
const briefRoot = ca('new-root', 'new-root', 7);
const expiredRoot = ca('new-root', 'new-root', -3);
const oldRoot = ca('old-root', 'old-root', 250);
const expiredOldRoot = ca('old-root', 'old-root', -3);
const cross = ca('new-root', 'old-root', 100);
const briefCross = ca('new-root', 'old-root', 6);
const expiredCross = ca('new-root', 'old-root', -3);
const issuer = ca('issuer', 'new-root', 200);
const briefIssuer = ca('issuer', 'new-root', 8);
const expiredIssuer = ca('issuer', 'new-root', -3);
const foreignIssuer = ca('issuer', 'old-root', 150);
const leaf = authority.certify('shop', 'issuer', 90, SERVER);
const briefLeaf = authority.certify('shop', 'issuer', 5, SERVER);
const expiredLeaf = authority.certify('shop', 'issuer', -3, SERVER);
const misnamed = authority.certify('shop', 'issuer', 90, { extension: 'subjectAltName=DNS:other.example' });
const belowLeaf = authority.certify('below', 'shop', 90, SERVER);
const selfSigned = authority.certify('own', 'own', 40, SERVER);
const smallKey = authority.certify('appliance', 'issuer', 90, { ...SERVER, rsaBits: 1_024 });
const clientIssuer = authority.certify('issuer', 'new-root', 200, {
  extension: 'basicConstraints=critical,CA:true -addext extendedKeyUsage=clientAuth',
}).cert;

writeFileSync(ca_file, root);
const http = { preferred_ip_protocol: 'ip4', tls_config: { ca_file } };
const exporter = await startBlackboxExporter({ modules: { http: { prober: 'http', http } } });
if (exporter.reason !== undefined) throw new Error(exporter.reason);
const { url: exporterUrl } = exporter;

afterAll(async () => {
  await exporter.stop();
  authority.remove();
});

async function probe(target: string): Promise<Values> {
  const query = new URLSearchParams({ module: 'http', target });
  const response = await fetch(`${exporterUrl}/probe?${query.toString()}`);
  return readValues(await response.text());
}

/** Returns the URL of a server that sends `issuers` after its own certificate. */
async function serve(own: TlsIdentity | undefined, issuers: string[], location?: string): Promise<string> {
  const identity = own && {
    key: own.key,
    cert: [own.cert, ...issuers].join(''),
    ciphers: 'DEFAULT:@SECLEVEL=1',
  };
  const server = await startWebServer((_, response) => {
    if (location !== undefined) response.writeHead(302, { location });
    response.end();
  }, identity);
  onTestFinished(() => server.stop());
  return server.url;
}

function toDaysLeft(seconds: number | undefined): number | undefined {
  return seconds === undefined ? undefined : Math.round((seconds - Date.now() / 1_000) / 86_400);
}

function toCause(failure: string): string {
  return failure.replace(/(?: on [\d-]+)?: .*/, '');
}

test.for(SITES)('a site with %s has the cause "%s"', async ([name, cause, respond, differs]) => {
  const { url, server } = await serveRaw(respond);
  onTestFinished(() => void server.close());
  const { failure } = await checkOnce(url, name.startsWith('no content') ? {} : { contains: TEXT });
  expect(toCause(failure)).toBe(cause);
  const passes = differs === undefined ? cause === '' : cause !== '';
  expect((await probe(url))['probe_success']).toBe(Number(passes));
});

const EXPIRED = 'certificate expired';
const UNTRUSTED = 'certificate not trusted';

/** The days are those of the two expiry metrics. */
type ChainRow = [
  name: string,
  own: TlsIdentity,
  sent: string[],
  trusted: string[],
  cause: string,
  days: number[],
];

const CHAINS: ChainRow[] = [
  ['an expired cross-signed root', leaf, [issuer, expiredCross], [root], '', [90, 90]],
  ['a cross-signed root of an expired CA', leaf, [issuer, cross], [expiredOldRoot, root], '', [90, 90]],
  ['an expiring cross-signed root', leaf, [issuer, briefCross], [oldRoot, root], '', [90, 90]],
  ['an expiring cross-signed root that is needed', leaf, [issuer, briefCross], [oldRoot], '', [6, 6]],
  ['an expired cross-signed root that is needed', leaf, [issuer, expiredCross], [oldRoot], EXPIRED, [-3]],
  [
    'a cross-signed root that replaces an expired one',
    leaf,
    [issuer, cross],
    [expiredRoot, oldRoot],
    '',
    [90, 90],
  ],
  ['certificates out of order', leaf, [root, cross, briefIssuer], [root], '', [8, 8]],
  ['repeated certificates', leaf, [leaf.cert, issuer, issuer], [root], '', [90, 90]],
  ['unrelated expired certificates', leaf, [expiredOldRoot, expiredLeaf.cert, issuer], [root], '', [90, 90]],
  ['an expired intermediate before its renewal', leaf, [expiredIssuer, issuer], [root], '', [90, 90]],
  ['an expiring intermediate before its renewal', leaf, [briefIssuer, issuer], [root], '', [90, 90]],
  ["another CA's intermediate before the right one", leaf, [foreignIssuer, issuer], [root], '', [90, 90]],
  ['an expired intermediate', leaf, [expiredIssuer], [root], EXPIRED, [-3]],
  ['an expired copy of the root', leaf, [issuer, expiredRoot], [root], '', [90, 90]],
  ['a root that expires first', leaf, [issuer], [briefRoot], '', [90, 7]],
  ['a root that expires first, and is sent', leaf, [issuer, briefRoot], [briefRoot], '', [7, 7]],
  ['a root that was renewed', leaf, [issuer], [briefRoot, root], '', [90, 90]],
  ['an expired root', leaf, [issuer], [expiredRoot], 'CA certificate expired', [-3]],
  ['a trusted intermediate', leaf, [expiredIssuer], [issuer], '', [90, 90]],
  ['a trusted certificate of its own', selfSigned, [], [selfSigned.cert], '', [40, 40]],
  ['an RSA key of 1,024 bits', smallKey, [issuer], [root], '', [90, 90]],
  ['a missing intermediate', leaf, [], [root], UNTRUSTED, [90]],
  ['an unknown root', leaf, [issuer, root], [oldRoot], UNTRUSTED, [90]],
  ['an issuer that is no CA', belowLeaf, [leaf.cert, issuer], [root], UNTRUSTED, [90]],
  ['a second chain that is only for clients', leaf, [foreignIssuer, clientIssuer], [root], UNTRUSTED, [90]],
  [
    'another name, and an expired extra',
    misnamed,
    [issuer, expiredCross],
    [root],
    'certificate for another name',
    [90],
  ],
];

test.for(CHAINS)('a chain with %s has the right result', async ([, own, sent, trusted, cause, days]) => {
  writeFileSync(ca_file, trusted.join(''));
  const url = await serve(own, sent);
  for (const checked of [url, url.replace('https', 'tls')]) {
    const { values, failure } = await checkOnce(checked, { ca_file });
    expect(toCause(failure)).toBe(cause);
    expect(toDaysLeft(values[EARLIEST])).toBe(days[0]);
    expect(toDaysLeft(values[CHAIN])).toBe(days[1]);
  }
  const real = await probe(url);
  expect(real['probe_success']).toBe(Number(cause === ''));
  expect(toDaysLeft(real[CHAIN])).toBe(days[1]);
});

test('the chain also ends at a default CA', async () => {
  const url = await serve(leaf, [issuer, expiredCross]);
  const defaults = getCACertificates('default');
  onTestFinished(() => setDefaultCACertificates(defaults));
  for (const [trusted, days] of [
    [briefRoot, 7],
    [root, 90],
  ] as const) {
    setDefaultCACertificates([trusted]);
    const { values } = await checkOnce(url);
    expect(toDaysLeft(values[CHAIN])).toBe(days);
  }
});

test('a name that is only the common name is refused', async () => {
  writeFileSync(ca_file, root);
  const own = authority.certify('localhost', 'issuer', 90, { extension: 'basicConstraints=CA:false' });
  const url = (await serve(own, [issuer])).replace('127.0.0.1', 'localhost');
  expect(toCause((await checkOnce(url, { ca_file })).failure)).toBe('certificate for another name');
  expect((await probe(url))['probe_success']).toBe(0);
});

test.for<[string, (TlsIdentity | undefined)[], string, number[]]>([
  ['first', [briefLeaf, leaf], '', [5, 5]],
  ['middle', [leaf, briefLeaf, leaf], '', [5, 5]],
  ['last', [undefined, leaf, briefLeaf], '', [5, 5]],
  ['only secure', [undefined, briefLeaf, undefined], '', [5, 5]],
  ['expired first', [expiredLeaf, leaf], EXPIRED, [-3]],
  ['expired last', [leaf, expiredLeaf], EXPIRED, [-3]],
])('the certificate of the %s site of a redirect counts', async ([, sites, cause, days]) => {
  writeFileSync(ca_file, root);
  let url: string | undefined;
  for (const own of sites.toReversed()) url = await serve(own, [issuer], url);
  const { values, failure } = await checkOnce(url as string, { ca_file });
  expect(toCause(failure)).toBe(cause);
  expect(toDaysLeft(values[EARLIEST])).toBe(days[0]);
  expect(toDaysLeft(values[CHAIN])).toBe(days[1]);
  expect((await probe(url as string))['probe_success']).toBe(Number(cause === ''));
});

test('a later site without a handshake makes the expiry unknown, and the failure names it', async () => {
  writeFileSync(ca_file, root);
  const broken = (await serve(undefined, [])).replace('http', 'https');
  const { values, failure } = await checkOnce(await serve(leaf, [issuer], `${broken}/secret`), { ca_file });
  expect(failure).toContain(`(after a redirect to ${broken})`);
  expect(values).not.toHaveProperty(EARLIEST);
});
