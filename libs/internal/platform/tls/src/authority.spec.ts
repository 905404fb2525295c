import { X509Certificate } from 'node:crypto';
import { mkdtempSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CertificateAuthority, rotateCaKey, writeCertificates } from './authority.ts';
import { checkCertificates } from './certificate-set.ts';

const newFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-tls-'));
const DAY_MS = 86_400_000;

test('a reopened CA issues valid certificates', async () => {
  const folder = newFolder();
  const created = await CertificateAuthority.create(folder, 'prod');
  const opened = await CertificateAuthority.open(folder);
  expect(opened.certificate).toBe(created.certificate);
  const set = checkCertificates(await opened.issue({ role: 'broker', name: 'b1' }), Date.now());
  expect(set.member).toEqual({ cluster: 'prod', role: 'broker', name: 'b1' });
  expect(Math.round((set.expiresAtMs - Date.now()) / DAY_MS)).toBe(3_650);
});

test('a certificate never outlives its CA, and an expired CA issues none', async () => {
  const authority = await CertificateAuthority.create(newFolder(), 'prod');
  const member = { role: 'broker', name: 'b1' } as const;
  onTestFinished(() => void vi.useRealTimers());
  vi.setSystemTime(authority.expiresAtMs - 10 * DAY_MS);
  const { certificate } = await authority.issue(member);
  expect(Date.parse(new X509Certificate(certificate).validTo)).toBe(authority.expiresAtMs);
  await expect(authority.issue(member, 11)).rejects.toMatchObject({ reason: 'authority_ends' });
  vi.setSystemTime(authority.expiresAtMs + 1);
  await expect(authority.issue(member)).rejects.toMatchObject({ reason: 'authority_ends' });
});

test('a folder holds one CA, whose key only its owner can read', async () => {
  const folder = newFolder();
  await CertificateAuthority.create(folder, 'prod');
  await expect(CertificateAuthority.create(folder, 'prod')).rejects.toThrow('[already_exists]');
  await expect(CertificateAuthority.open(newFolder())).rejects.toThrow('[not_found]');
  await writeCertificates(
    folder,
    await (await CertificateAuthority.open(folder)).issue({ role: 'agent', name: 'a' }),
  );
  for (const name of ['ca-key.pem', 'key.pem']) expect(statSync(join(folder, name)).mode & 0o077).toBe(0);
});

test('an invalid member name is refused', async () => {
  await expect(CertificateAuthority.create(newFolder(), 'no name')).rejects.toThrow('[invalid_argument]');
  const authority = await CertificateAuthority.create(newFolder(), 'prod');
  await expect(authority.issue({ role: 'broker', name: 'a/b' })).rejects.toThrow('[invalid_argument]');
});

test('key rotation takes three steps, and certificates renewed between them stay valid', async () => {
  const folder = newFolder();
  const old = await CertificateAuthority.create(folder, 'prod');
  const broker = { role: 'broker', name: 'b1' } as const;
  let before = await old.issue(broker);
  const said: string[] = [];
  for (let step = 0; step < 3; step++) {
    said.push(await rotateCaKey(folder));
    const next = await (await CertificateAuthority.open(folder)).issue(broker);
    // Processes with renewed and with previous certificates trust each other.
    for (const ca of [before.ca, next.ca])
      for (const texts of [before, next]) checkCertificates({ ...texts, ca }, Date.now());
    before = next;
  }
  expect(said).toEqual(['both are trusted', 'the new one issues', 'the old one is forgotten']);
  expect(() => checkCertificates({ ...before, ca: old.certificate }, Date.now())).toThrow(
    'not issued by a trusted CA',
  );
});

test.each([
  ['ten hours ahead', DAY_MS * (10 / 24)],
  ['in the past', -15 * 365 * DAY_MS],
  ['six years ago', -6 * 365 * DAY_MS],
  ['almost ten years ago', -3_600 * DAY_MS],
])('a CA that was created %s is extended once, and keeps its key', async (_name, offsetMs) => {
  const folder = newFolder();
  const member = { role: 'broker', name: 'b1' } as const;
  const createdMs = Date.now() + offsetMs;
  vi.setSystemTime(createdMs);
  const earlier = await CertificateAuthority.create(folder, 'prod')
    .then((authority) => authority.issue(member, 1))
    .finally(() => vi.useRealTimers());
  expect(await CertificateAuthority.extend(folder)).toBeDefined();
  expect(await CertificateAuthority.extend(folder)).toBeUndefined();
  const later = await (await CertificateAuthority.open(folder)).issue(member);
  expect(checkCertificates(later, Date.now()).member.name).toBe('b1');
  expect(checkCertificates({ ...earlier, ca: later.ca }, createdMs).member.name).toBe('b1');
});
