import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { X509Certificate } from 'node:crypto';
import { hostLimitIn } from '@ringwatch/tls';
import { expect, test } from 'vitest';
import { ringwatch } from './command-line.suite.ts';

test('renewal keeps the host limit of each certificate, and adds none', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-certs-'));
  const certs = async (...args: readonly string[]): Promise<void> => {
    expect((await ringwatch('certs', ...args, '--authority', join(folder, 'ca'))).error).toBeUndefined();
  };
  const [limited, unlimited] = [join(folder, 'limited'), join(folder, 'unlimited')];
  const read = (from: string) => new X509Certificate(readFileSync(join(from, 'certificate.pem')));
  await certs('init', 'prod');
  await certs('issue', 'agent', 'a', '--to', limited, '--hosts', 'web-1', 'web-1-*');
  await certs('issue', 'agent', 'b', '--to', unlimited);
  const { serialNumber } = read(limited);
  await certs('renew', limited, unlimited);
  expect(read(limited).serialNumber).not.toBe(serialNumber);
  expect(hostLimitIn(read(limited).subjectAltName)).toEqual(['web-1', 'web-1-*']);
  expect(hostLimitIn(read(unlimited).subjectAltName)).toBeUndefined();
}, 60_000);
