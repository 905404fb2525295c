/** Protects the files that a wrong `--to` or `--authority` would overwrite. */
import { copyFileSync, existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CERTIFICATE_FILES } from '@ringwatch/tls';

const PEM_BLOCK = /-----BEGIN CERTIFICATE-----[^-]+/g;

/**
 * Copies the certificate files of `folder`, unless it already trusts `ca`, which can issue them again.
 * @returns the subfolder of the copies, if there are any.
 */
export function keepForeignCertificates(folder: string, ca: string): string | undefined {
  const names = Object.values(CERTIFICATE_FILES).filter((name) => existsSync(join(folder, name)));
  if (names.length === 0) return undefined;
  const caPath = join(folder, CERTIFICATE_FILES.ca);
  const trusted = existsSync(caPath) ? readFileSync(caPath, 'utf8') : '';
  if (ca.match(PEM_BLOCK)?.some((block) => trusted.includes(block))) return undefined;
  const copies = mkdtempSync(join(folder, 'previous-'));
  for (const name of names) copyFileSync(join(folder, name), join(copies, name));
  return copies;
}
