/** Creates CAs and member certificates for tests, each in its own temporary folder. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@ringwatch/kernel/system';
import { Certificates, type Role } from './index.ts';
import { CertificateAuthority, writeCertificates } from './authority.ts';

const newFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-certificates-'));
const opened: Certificates[] = [];

export function newAuthority(cluster = 'test'): Promise<CertificateAuthority> {
  return CertificateAuthority.create(newFolder(), cluster);
}

/** @returns a folder for `--certificates`. */
export async function certify(
  authority: CertificateAuthority,
  role: Role,
  name: string,
  days?: number,
): Promise<string> {
  const folder = newFolder();
  await writeCertificates(folder, await authority.issue({ role, name }, days));
  return folder;
}

export async function memberOf(
  authority: CertificateAuthority,
  role: Role,
  name = 'm1',
): Promise<Certificates> {
  const certificates = Certificates.open(await certify(authority, role, name), { clock: systemClock });
  opened.push(certificates);
  return certificates;
}

/** Stops the file polling of all members. Call it after the tests. */
export function closeMembers(): void {
  for (const certificates of opened.splice(0)) certificates.close();
}
