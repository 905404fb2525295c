/**
 * A stand-in for cert-manager's csi-driver with a CA issuer. OpenSSL issues the certificate that a volume's
 * attributes request, with the variables and defaults of the driver's documentation.
 */
import { execFile } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import type { Variables } from '../deployment-files.ts';

const PREFIX = 'csi.cert-manager.io/';
const DEFAULTS = {
  'issuer-name': '',
  'issuer-kind': 'Issuer',
  'issuer-group': 'cert-manager.io',
  'common-name': '',
  'dns-names': '',
  'uri-sans': '',
  duration: '720h',
  'key-usages': 'digital signature,key encipherment',
  'certificate-file': 'tls.crt',
  'ca-file': 'ca.crt',
  'privatekey-file': 'tls.key',
  'fs-group': '',
};
const KEY_USAGES: Variables = {
  'digital signature': 'digitalSignature',
  'key encipherment': 'keyEncipherment',
};
const EXTENDED_KEY_USAGES: Variables = { 'server auth': 'serverAuth', 'client auth': 'clientAuth' };

type Attributes = typeof DEFAULTS;

export interface CertificateVolume {
  readonly attributes: Variables;
  readonly podName: string;
  /** From {@link generateKey}. */
  readonly key: string;
  /** The data of the issuer's Secret, decoded: `tls.crt` and `tls.key`. */
  readonly issuerSecret: Variables;
  /** Addresses that stand in for the DNS names. */
  readonly addresses?: readonly string[];
}

/** Returns the driver's default kind of key: RSA 2048 in PKCS #1. It is slow, so the pods share one. */
export function generateKey(): string {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
  return privateKey.export({ type: 'pkcs1', format: 'pem' });
}

/** Writes or renews the files in `folder`. Like the driver, it replaces them together through a link. */
export async function writeCertificateVolume(folder: string, volume: CertificateVolume): Promise<void> {
  const attributes = readAttributes(volume);
  const [ca, certificate, key] = [
    attributes['ca-file'],
    attributes['certificate-file'],
    attributes['privatekey-file'],
  ];
  mkdirSync(folder, { recursive: true });
  const cwd = mkdtempSync(join(folder, '..version-'));
  const openssl = (...args: string[]): Promise<unknown> => promisify(execFile)('openssl', args, { cwd });
  writeFileSync(join(cwd, ca), volume.issuerSecret['tls.crt'] ?? '');
  writeFileSync(join(cwd, 'issuer.key'), volume.issuerSecret['tls.key'] ?? '');
  writeFileSync(join(cwd, 'extensions'), formatExtensions(attributes, volume.addresses ?? []));
  writeFileSync(join(cwd, key), volume.key);
  await openssl('req', '-new', '-key', key, '-subj', `/CN=${attributes['common-name']}`, '-out', 'request');
  const days = String(Number.parseInt(attributes.duration, 10) / 24);
  const signing = ['-CA', ca, '-CAkey', 'issuer.key', '-days', days, '-extfile', 'extensions'];
  await openssl('x509', '-req', '-in', 'request', ...signing, '-out', certificate);
  symlinkSync(basename(cwd), join(folder, '..next'));
  renameSync(join(folder, '..next'), join(folder, '..data'));
  for (const name of [ca, certificate, key]) {
    rmSync(join(folder, name), { force: true });
    symlinkSync(join('..data', name), join(folder, name));
  }
}

function readAttributes({ attributes, podName }: CertificateVolume): Attributes {
  const result = { ...DEFAULTS };
  for (const [key, value] of Object.entries(attributes)) {
    const name = key.slice(PREFIX.length);
    if (!key.startsWith(PREFIX) || !(name in DEFAULTS)) throw new Error(`unknown volume attribute ${key}`);
    const hasVariables = ['common-name', 'dns-names', 'uri-sans'].includes(name);
    result[name as keyof Attributes] = hasVariables ? value.replaceAll('${POD_NAME}', podName) : value;
  }
  return result;
}

function formatExtensions(attributes: Attributes, addresses: readonly string[]): string {
  const usages = attributes['key-usages'].split(',');
  const select = (known: Variables): string => usages.flatMap((usage) => known[usage] ?? []).join(',');
  const names = [
    ...attributes['dns-names'].split(',').map((name) => `DNS:${name}`),
    ...addresses.map((address) => `IP:${address}`),
    ...attributes['uri-sans'].split(',').map((uri) => `URI:${uri}`),
  ];
  return [
    'basicConstraints=critical,CA:FALSE',
    `keyUsage=critical,${select(KEY_USAGES)}`,
    `extendedKeyUsage=${select(EXTENDED_KEY_USAGES)}`,
    `subjectAltName=${names.join(',')}`,
  ].join('\n');
}
