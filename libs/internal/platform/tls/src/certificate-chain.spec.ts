import 'reflect-metadata';
import { KeyObject, randomBytes, webcrypto } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, createServer } from 'node:tls';
import {
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  SubjectAlternativeNameExtension,
  X509CertificateGenerator,
} from '@peculiar/x509';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test } from 'vitest';
import { writeCertificates } from './authority.ts';
import { checkCertificates, type CertificateTexts } from './certificate-set.ts';
import { Certificates } from './certificates.ts';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const NOW_MS = Math.floor(Date.now() / 1_000) * 1_000;
const day = (days: number): Date => new Date(NOW_MS + days * 86_400_000);

interface Profile {
  readonly from?: number;
  readonly until?: number;
  readonly isCa?: boolean;
  readonly pathLength?: number;
  readonly isServerOnly?: boolean;
}

const newKeys = (): Promise<webcrypto.CryptoKeyPair> =>
  webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
const keys = { root: await newKeys(), middle: await newKeys(), leaf: await newKeys() };
const key = KeyObject.from(keys.leaf.privateKey).export({ type: 'pkcs8', format: 'pem' });

async function issue(name: keyof typeof keys, profile: Profile = {}): Promise<string> {
  const { from = -10, until = 100, isCa = name !== 'leaf', pathLength, isServerOnly } = profile;
  const issuer = name === 'leaf' ? 'middle' : 'root';
  const certificate = await X509CertificateGenerator.create({
    serialNumber: `01${randomBytes(8).toString('hex')}`,
    subject: `CN=${name}`,
    issuer: `CN=${issuer}`,
    notBefore: day(from),
    notAfter: day(until),
    signingAlgorithm: ALGORITHM,
    publicKey: keys[name].publicKey,
    signingKey: keys[issuer].privateKey,
    extensions: [
      new BasicConstraintsExtension(isCa, pathLength, true),
      new SubjectAlternativeNameExtension([{ type: 'url', value: `ringwatch://prod/broker/${name}` }]),
      ...(isServerOnly ? [new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth])] : []),
    ],
  });
  return `${certificate.toString('pem')}\n`;
}

/** Whether two processes with these files accept each other. */
async function handshakes({ ca, certificate: cert }: CertificateTexts): Promise<boolean> {
  const options = { ca, cert, key, rejectUnauthorized: false };
  const server = createServer({ ...options, requestCert: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = connect({ ...options, host: '127.0.0.1', port, checkServerIdentity: () => undefined });
  const [[peer]] = await Promise.all([once(server, 'secureConnection'), once(client, 'secureConnect')]);
  const isAccepted = client.authorized && peer.authorized === true;
  client.end();
  peer.resume();
  server.close();
  return isAccepted;
}

const [root, middle, leaf] = [await issue('root'), await issue('middle'), await issue('leaf')];
const expiredRoot = await issue('root', { until: -1 });
const expiredMiddle = await issue('middle', { until: -1 });

test.each([
  ['the root, with the intermediate after the leaf', root, leaf + middle],
  ['the intermediate and the root', middle + root, leaf],
  ['an expired root before its renewal', expiredRoot + root, leaf + middle],
  ['an expired intermediate before its renewal', root + expiredMiddle + middle, leaf],
  ['a root that allows one intermediate', await issue('root', { pathLength: 1 }), leaf + middle],
])('a ca.pem with %s is accepted, and handshakes succeed', async (_title, ca, certificate) => {
  const texts = { ca, certificate, key };
  expect(checkCertificates(texts, NOW_MS).expiresAtMs).toBe(day(100).getTime());
  expect(await handshakes(texts)).toBe(true);
});

test.each([
  ['has the intermediate CA "CN=middle" but not its issuer "CN=root"', middle, leaf],
  ['add the chain up to the root CA', middle, leaf + middle + root],
  ['"CN=root" expired on', middle + expiredRoot, leaf],
  ['"CN=root" is valid from', middle + (await issue('root', { from: 1 })), leaf],
  ['"CN=middle" expired on', root + expiredMiddle, leaf + middle],
  ['"CN=middle" may not issue', root, leaf + (await issue('middle', { isCa: false }))],
  ['"CN=root" may not issue', await issue('root', { isCa: false }), leaf + middle],
  ['"CN=root" allows 0 intermediate CAs', await issue('root', { pathLength: 0 }), leaf + middle],
  ['"CN=middle" is not for both', root, leaf + (await issue('middle', { isServerOnly: true }))],
  ['any intermediates after it', root, leaf],
])('files with which handshakes fail are refused: %s', async (message, ca, certificate) => {
  const texts = { ca, certificate, key };
  expect(() => checkCertificates(texts, NOW_MS)).toThrow(message);
  expect(await handshakes(texts)).toBe(false);
});

test('the expiry covers a root behind a trusted intermediate', async () => {
  const ca = middle + (await issue('root', { until: 3 }));
  expect(checkCertificates({ ca, certificate: leaf, key }, NOW_MS).expiresAtMs).toBe(day(3).getTime());
});

test('a renewal whose ca.pem has only the intermediate leaves the previous files in force', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-tls-'));
  await writeCertificates(folder, { ca: middle + root, certificate: leaf, key });
  const certificates = Certificates.open(folder, { clock: systemClock });
  onTestFinished(() => certificates.close());
  await writeCertificates(folder, { ca: middle, certificate: leaf, key });
  await expect.poll(() => certificates.problem, { timeout: 15_000 }).toContain('up to the root CA');
  expect(certificates.current.context.ca).toBe(middle + root);
});
