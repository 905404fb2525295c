import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { beforeAll, expect, test } from 'vitest';
import { CertificateAuthority, writeCertificates } from './authority.ts';
import type { CertificateTexts } from './certificate-set.ts';
import { Certificates } from './certificates.ts';

const newFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-tls-'));
const b1 = { role: 'broker', name: 'b1' } as const;
let authority: CertificateAuthority;
let other: CertificateAuthority;

beforeAll(async () => {
  authority = await CertificateAuthority.create(newFolder(), 'prod');
  other = await CertificateAuthority.create(newFolder(), 'prod');
});

async function opened(): Promise<{
  readonly certificates: Certificates;
  readonly clock: FakeClock;
  readonly logger: MemoryLogger;
  /** Advances the clock until the files are reloaded. */
  readonly look: () => Promise<void>;
}> {
  const folder = newFolder();
  await writeCertificates(folder, await authority.issue(b1));
  const [clock, logger] = [new FakeClock(), new MemoryLogger()];
  clock.jumpWall(Date.now() - clock.nowMs());
  const certificates = Certificates.open(folder, { clock, logger });
  const look = async (): Promise<void> => {
    await clock.advance(1_000);
    // The reload runs in the background.
    await expect.poll(() => clock.pending, { interval: 1 }).toBeGreaterThan(0);
  };
  return { certificates, clock, logger, look };
}

test('files that are replaced one by one are loaded only when all of them match', async () => {
  const { certificates, logger, look } = await opened();
  const before = certificates.current;
  const renewed: string[] = [];
  certificates.onRenewed(({ context }) => renewed.push(context.cert));
  const next = await authority.issue(b1);
  writeFileSync(join(certificates.folder, 'certificate.pem'), next.certificate);
  await look();
  expect(certificates.current).toBe(before);
  expect(certificates.problem).toBeUndefined();
  await look();
  expect(certificates.problem).toContain('the key does not match the certificate');
  expect(logger.lines.map(({ message }) => message)).toEqual(['changed files are not used']);
  writeFileSync(join(certificates.folder, 'key.pem'), next.key);
  await look();
  expect(renewed).toEqual([next.certificate]);
  expect(certificates.problem).toBeUndefined();
  certificates.close();
});

const unusable: readonly [
  string,
  (texts: CertificateTexts) => Partial<CertificateTexts> | Promise<CertificateTexts>,
][] = [
  ['the certificate is missing', () => ({ certificate: '' })],
  [
    'the certificate cannot be read',
    ({ certificate }) => ({ certificate: certificate.replace(/MII\w/, 'AAAA') }),
  ],
  ['the key cannot be read', () => ({ key: 'no key' })],
  ['the certificate was not issued by a trusted CA', () => ({ ca: other.certificate })],
  ['the certificate expired on', () => authority.issue(b1, -1 / 48)],
  ['ringwatch://prod/broker/b2', () => authority.issue({ role: 'broker', name: 'b2' })],
];

test.each(unusable)('the previous files stay in use when %s', async (why, change) => {
  const { certificates, look } = await opened();
  const before = certificates.current;
  await writeCertificates(certificates.folder, {
    ...(await authority.issue(b1)),
    ...(await change(await authority.issue(b1))),
  });
  await look();
  await look();
  expect(certificates.current).toBe(before);
  expect(certificates.problem).toContain(why);
  certificates.close();
});

test('a missing file is named, both at startup and on reload', async () => {
  const { certificates, look, clock } = await opened();
  rmSync(join(certificates.folder, 'key.pem'));
  await look();
  await look();
  expect(certificates.problem).toContain('key.pem');
  expect(() => Certificates.open(certificates.folder, { clock })).toThrow('key.pem');
  certificates.close();
});

test('certificates of both CAs are accepted during a CA rotation', async () => {
  const { certificates, look } = await opened();
  const ca = `${authority.certificate}${other.certificate}`;
  await writeCertificates(certificates.folder, { ...(await authority.issue(b1)), ca });
  await look();
  expect(certificates.current.context.ca).toBe(ca);
  const reissued = await other.issue(b1);
  await writeCertificates(certificates.folder, { ...reissued, ca });
  await look();
  expect(certificates.current.context.cert).toBe(reissued.certificate);
  certificates.close();
});

test('all refusals are counted, and in ten seconds each of up to eight reasons is logged once', async () => {
  const { certificates, clock, logger } = await opened();
  const logged = (): readonly unknown[] => logger.lines.map(({ fields }) => 'why' in fields && fields.why);
  for (const why of 'aababcdefghij') certificates.refused(why, {});
  expect([certificates.refusals, logged().join('')]).toEqual([13, 'abcdefgh']);
  certificates.close();
  await clock.advance(10_000);
  certificates.refused('a', {});
  expect(logged().join('')).toBe('abcdefgha');
});
