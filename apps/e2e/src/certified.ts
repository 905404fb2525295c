/**
 * Certificates for all processes of a test. Connections are unencrypted until {@link certifyAll} is called.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { hashSecret, parseToken, RIGHTS, formatToken, TOKEN_BYTES, type RoleLimits } from '@ringwatch/access';
import { replaceFile } from '@ringwatch/kernel/system';
import { newAuthority } from '@ringwatch/testing';
import { CERTIFICATE_FILES, type Role } from '@ringwatch/tls';
import {
  writeCertificates,
  type CertificateSubject,
  type CertificateAuthority,
} from '@ringwatch/tls/authority';
import { TEST_AUTHORITY, TEST_TOKEN, trustAuthority } from './authorized-fetch.ts';
import { CLIENT_CERTIFICATES, CLIENT_TOKEN_FILE } from './client-credentials.ts';

/** Processes reload their certificates and rules every second. */
export const TAKEN_MS = 2_500;
/** Enables every limit, at a level that no test load approaches. */
export const GENEROUS_LIMITS: Required<RoleLimits> = {
  reportsPerSecond: 1_000_000,
  samplesPerSecond: 50_000_000,
  newHostsPerHour: 36_000_000,
  queries: 10_000,
  viewers: 100,
};

let authority: CertificateAuthority | undefined;
/** Path of the access rules for all processes, set by {@link guardAll}. */
let rules: string | undefined;
/** By role, name and addresses. */
const certified = new Map<string, { readonly applicant: CertificateSubject; readonly folder: string }>();

/** Gives clients and all processes started from now on certificates from one CA. */
export async function certifyAll(): Promise<CertificateAuthority> {
  authority = await newAuthority();
  process.env[CLIENT_CERTIFICATES] = await folderOf(authority, { role: 'agent', name: 'client' });
  return authority;
}

/** Reverts {@link certifyAll} for processes started from now on. */
export function uncertifyAll(): void {
  authority = undefined;
  certified.clear();
  delete process.env[CLIENT_CERTIFICATES];
  delete process.env[CLIENT_TOKEN_FILE];
}

/**
 * Like {@link certifyAll}, and processes also serve HTTPS and require a token whose role has limits. The test
 * and its programs trust the CA and present the token; see authorized-fetch.ts and client-credentials.ts.
 */
export async function guardAll(): Promise<void> {
  const { certificate } = await certifyAll();
  const token = formatToken(randomBytes(TOKEN_BYTES));
  const { id = '', secret = '' } = parseToken(token) ?? {};
  const tokens = { [id]: { name: 'test', role: 'all', hash: hashSecret(secret).toString('hex') } };
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-access-'));
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const limits = { all: GENEROUS_LIMITS };
  rules = write('access.json', JSON.stringify({ version: 1, roles: { all: RIGHTS }, tokens, limits }));
  process.env[TEST_TOKEN] = token;
  process.env[CLIENT_TOKEN_FILE] = write('token', token);
  process.env[TEST_AUTHORITY] = certificate;
  trustAuthority();
  const program = join(import.meta.dirname, 'authorized-fetch.ts');
  process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import ${program}`;
}

/** True after {@link guardAll}. */
export function isGuarded(): boolean {
  return rules !== undefined;
}

/**
 * Returns a certificate directory for a program outside the cluster, or undefined before {@link guardAll}.
 */
export async function guardedFolder(name: string, role: Role = 'agent'): Promise<string | undefined> {
  if (authority === undefined || !isGuarded()) return undefined;
  return folderOf(authority, { role, name, addresses: ['127.0.0.1'] });
}

/**
 * Returns the certificate flags of a process, which keeps its certificate across restarts.
 * @param addresses the addresses that clients without a certificate connect to.
 */
export async function certificateFlags(
  role: Role,
  name: string,
  addresses: readonly string[] = [],
): Promise<readonly string[]> {
  if (authority === undefined) return [];
  if (rules === undefined) return ['--certificates', await folderOf(authority, { role, name, addresses })];
  const folder = await folderOf(authority, { role, name, addresses: ['127.0.0.1', ...addresses] });
  return ['--certificates', folder, '--access', rules, '--https'];
}

/**
 * Rotates the CA key in its three steps, and renews all certificates in each step.
 * @param betweenFilesMs the delay between writing each of a process's three files; their order differs by
 * step.
 */
export async function replaceAuthority(betweenFilesMs = 0): Promise<void> {
  const [before, next] = [authority as CertificateAuthority, await newAuthority()];
  const both = `${before.certificate}${next.certificate}`;
  for (const [issuer, ca, order] of [
    [before, both, ['ca', 'certificate', 'key']],
    [next, both, ['key', 'ca', 'certificate']],
    [next, next.certificate, ['certificate', 'ca', 'key']],
  ] as const) {
    const renewed = [];
    for (const { applicant, folder } of certified.values())
      renewed.push({ folder, texts: { ...(await issuer.issue(applicant)), ca } });
    for (const file of order) {
      if (file !== order[0]) await delay(betweenFilesMs);
      for (const { folder, texts } of renewed)
        await replaceFile(join(folder, CERTIFICATE_FILES[file]), texts[file]);
    }
    await delay(TAKEN_MS);
  }
  authority = next;
}

async function folderOf(from: CertificateAuthority, applicant: CertificateSubject): Promise<string> {
  // A broker of the same name has other addresses in another scenario.
  const key = [applicant.role, applicant.name, ...(applicant.addresses ?? [])].join('/');
  const known = certified.get(key);
  if (known !== undefined) return known.folder;
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-certificates-'));
  await writeCertificates(folder, await from.issue(applicant));
  certified.set(key, { applicant, folder });
  return folder;
}
