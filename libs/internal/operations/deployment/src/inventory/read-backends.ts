/** Reads the sections `redis`, `config-redis`, `consul` and `backup`. */
import { X509Certificate } from 'node:crypto';
import { toFault } from '@ringwatch/kernel';
import { parseRedisUrl, type RedisAddress } from '@ringwatch/redis-client';
import type { Backup, Consul, Machine, Redis } from './inventory.ts';
import type { Mapping } from './mapping.ts';
import { FOLDER, HTTP_URL, matching, NAME, type ValueFormat } from './value-formats.ts';

const CONSUL_URLS_MAX = 16;
/** Accepts any text, because an error must not quote a URL that may hold a password. */
const REDIS_URL: ValueFormat = { accepts: () => true, expected: 'a URL such as rediss://HOST:6379' };
const S3_URL = /^s3:\/\/[a-z\d][a-z\d.-]{1,62}(\/[\w.@+-]{1,255}){0,16}\/?$/;
const DESTINATION: ValueFormat = {
  accepts: (text) => S3_URL.test(text) || FOLDER.accepts(text),
  expected: `s3://BUCKET/PREFIX, or ${FOLDER.expected}`,
};
/** The other sources need variables that only a container platform sets. */
const CREDENTIAL_SOURCE = matching(/^instance$/, 'instance, for the role of the EC2 instance profile');

export function readRedis(section: Mapping): Redis | undefined {
  const tlsKeys = ['ca-file', 'cert-file', 'key-file'];
  section.allowOnly(['url', ...tlsKeys]);
  const address = readRedisAddress(section);
  if (address?.isTls === false) refuseKeys(section, tlsKeys, 'the URL has no TLS; use the scheme rediss');
  const ca = readCertificate(section, 'ca-file');
  const certificate = readCertificate(section, 'cert-file');
  const key = section.file('key-file');
  if (section.fields.has('cert-file') !== section.fields.has('key-file'))
    section.fail(
      section.fields.has('key-file') ? 'key-file' : 'cert-file',
      'set both cert-file and key-file',
    );
  return address && { address, ca, client: certificate && key && { certificate, key } };
}

function readRedisAddress(section: Mapping): RedisAddress | undefined {
  const url = section.required('url', REDIS_URL);
  if (url === '') return undefined;
  try {
    const address = parseRedisUrl(url);
    const { user, password, passwordFile, credentialsFile, tls } = address;
    if ((user ?? password ?? passwordFile ?? credentialsFile) !== undefined)
      section.fail('url', 'the URL has a login; remove it, because ringwatch deploy creates the users');
    if ((tls?.caFile ?? tls?.certFile) !== undefined)
      section.fail(
        'url',
        `the URL names files; set ${section.pathOf('ca-file')}, cert-file and key-file instead`,
      );
    return address;
  } catch (error) {
    section.fail('url', toFault(error).detail);
    return undefined;
  }
}

export function readConsul(section: Mapping): Consul {
  section.allowOnly(['url', 'ca-file']);
  if (section.tree.isEmpty(section.fields.get('url')))
    section.fail('url', `the URL is missing; set it to ${HTTP_URL.expected}`);
  const urls = section.list('url', HTTP_URL, CONSUL_URLS_MAX).map((url) => url.replace(/\/$/, ''));
  if (urls.some((url) => url.startsWith('http:')))
    refuseKeys(section, ['ca-file'], 'the URL has no TLS; use the scheme https');
  return { urls, ca: readCertificate(section, 'ca-file') };
}

export function readBackup(section: Mapping, machines: readonly Machine[]): Backup {
  const s3Keys = ['s3-endpoint', 's3-region', 's3-credentials-file', 's3-credential-source'];
  section.allowOnly(['machine', 'destination', 'keep', ...s3Keys]);
  const machine = section.required('machine', {
    accepts: (text) => machines.some(({ name }) => name === text),
    expected: 'a name under machines',
  });
  const destination = section.required('destination', DESTINATION);
  if (destination.startsWith('/'))
    refuseKeys(section, s3Keys, 'the destination is a folder; remove this key');
  if (destination.startsWith('s3:')) checkS3Access(section);
  return {
    machine,
    destination,
    keep: section.optional('keep', matching(/^[1-9]\d{0,3}$/, 'a number of backups from 1 to 9999')),
    s3Endpoint: section.optional('s3-endpoint', HTTP_URL),
    s3Region: section.optional('s3-region', NAME),
    credentials: section.file('s3-credentials-file'),
    credentialSource: section.optional('s3-credential-source', CREDENTIAL_SOURCE),
  };
}

function checkS3Access(section: Mapping): void {
  if (section.fields.has('s3-credential-source'))
    refuseKeys(
      section,
      ['s3-credentials-file'],
      'the file would override s3-credential-source; remove one key',
    );
  else if (!section.fields.has('s3-credentials-file'))
    section.fail(
      's3-credentials-file',
      "the key is missing; set it to a file with the bucket's keys, or set s3-credential-source to instance",
    );
}

function refuseKeys(section: Mapping, keys: readonly string[], message: string): void {
  for (const key of keys) if (section.fields.has(key)) section.fail(key, message);
}

/** A private key in this file would be copied to every server. */
function readCertificate(section: Mapping, key: string): Buffer | undefined {
  const pem = section.file(key);
  if (pem === undefined) return undefined;
  if (pem.includes('PRIVATE KEY-----'))
    section.fail(key, 'the file contains a private key; name a file with only certificates');
  else if (!isPemCertificate(pem))
    section.fail(key, 'the file has no certificate; name a file in PEM format');
  return pem;
}

function isPemCertificate(pem: Buffer): boolean {
  try {
    return pem.includes('-----BEGIN CERTIFICATE-----') && new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}
