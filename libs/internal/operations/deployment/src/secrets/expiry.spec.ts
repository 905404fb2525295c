import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AccessRules } from '@ringwatch/access';
import { checkCertificates, type CertificateTexts } from '@ringwatch/tls';
import { afterEach, expect, test, vi } from 'vitest';
import { OutputFolder } from '../output-folder.ts';
import { ONE_MACHINE, Workstation } from '../workstation.suite.ts';
import { certificateFolderOf, listHolders } from './certificates.ts';
import { LocalSecrets } from './local-secrets.ts';

const DAY_MS = 86_400_000;
const FIVE_YEARS_MS = 1_827 * DAY_MS;

afterEach(() => void vi.useRealTimers());

function readCertificates(folder: string): CertificateTexts {
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  return { ca: read('ca.pem'), certificate: read('certificate.pem'), key: read('key.pem') };
}

/** Returns the role of each generated token. @throws if the rules refuse one. */
function identifyTokens(folder: OutputFolder, nowMs: number): string[] {
  const rules = AccessRules.parse(folder.read('secrets/access.json'));
  const tokens = folder.list('secrets/tokens').map((name) => folder.read(`secrets/tokens/${name}`).trim());
  return tokens.map((token) => rules.identify(token, nowMs).role).toSorted();
}

test.each([0, 4, 6, 11])(
  'a deployment with a CA of %i years needs no renewal for five years',
  async (age) => {
    const workstation = new Workstation();
    await workstation.deploy(ONE_MACHINE);
    vi.setSystemTime(Date.now() + age * 365 * DAY_MS);
    await workstation.deploy(ONE_MACHINE);
    const laterMs = Date.now() + FIVE_YEARS_MS;
    const folder = new OutputFolder(workstation.out, () => undefined);
    const holders = listHolders(folder);
    expect(holders).toContainEqual({ role: 'broker', name: 'm1' });
    for (const holder of holders) {
      const texts = readCertificates(folder.resolve(certificateFolderOf(holder)));
      expect(checkCertificates(texts, laterMs).renewalDueMs).toBeGreaterThan(laterMs);
    }
    expect(identifyTokens(folder, laterMs)).toEqual(['admin', 'ringwatch-gateway']);
  },
);

test('the CA that a machine received from a launcher accepts its certificates for five years', async () => {
  const data = mkdtempSync(join(tmpdir(), 'ringwatch-expiry-'));
  const secrets = new LocalSecrets(data);
  const broker = { role: 'broker', name: 'broker' } as const;
  await secrets.ensureTokens();
  await secrets.ensureCertificates([broker]);
  const ca = readFileSync(secrets.authorityFile, 'utf8');
  const endMs = Date.now() + FIVE_YEARS_MS;
  while (Date.now() < endMs) {
    vi.setSystemTime(Date.now() + 29 * DAY_MS);
    const texts = readCertificates(secrets.certificateFolderOf(broker));
    expect(checkCertificates({ ...texts, ca }, Date.now()).member.name).toBe('broker');
    await secrets.ensureCertificates([broker]);
  }
  const renewed = readCertificates(secrets.certificateFolderOf(broker));
  expect(checkCertificates({ ...renewed, ca }, Date.now()).renewalDueMs).toBeGreaterThan(Date.now());
  const folder = new OutputFolder(data, () => undefined);
  expect(identifyTokens(folder, Date.now())).toEqual(['admin', 'ringwatch-gateway']);
}, 60_000);
