import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { expect, test } from 'vitest';
import { consulLoginOf } from './consul-login.ts';

const consulUrl = 'https://consul.example:8501';
const own = { cert: 'certificate', key: 'key' };
const certificates = { current: { context: { ...own, ca: "the cluster's CA" } } };

function writeCaFile(text: string): string {
  const path = join(mkdtempSync(join(tmpdir(), 'ringwatch-consul-ca-')), 'ca.pem');
  writeFileSync(path, text);
  return path;
}

test('only --consul-ca-file replaces the trusted CAs, with or without a client certificate', () => {
  const ca = rootCertificates[0] as string;
  const config = { consulUrl, consulCaFile: writeCaFile(ca) };
  expect(consulLoginOf(config, certificates)?.tls?.()).toEqual({ ...own, ca });
  expect(consulLoginOf(config, undefined)?.tls?.()).toEqual({ cert: '', key: '', ca });
  expect(consulLoginOf({ consulUrl }, certificates)?.tls?.()).toEqual(own);
  expect(consulLoginOf({ consulUrl }, undefined)?.tls).toBeUndefined();
});

test('a CA file that is missing or has no certificate is refused', () => {
  const path = writeCaFile('not PEM');
  expect(() => consulLoginOf({ consulUrl, consulCaFile: path }, undefined)).toThrow('it has no certificate');
  expect(() => consulLoginOf({ consulUrl, consulCaFile: `${path}.x` }, undefined)).toThrow('ENOENT');
});
