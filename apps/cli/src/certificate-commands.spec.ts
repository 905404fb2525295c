import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { X509Certificate } from 'node:crypto';
import { hostLimitIn } from '@ringwatch/tls';
import { expect, onTestFinished, test, vi } from 'vitest';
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

test('a certificate lasts as long as its CA, and a renewal keeps a shorter lifetime', async () => {
  const dayMs = 86_400_000;
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-certs-'));
  const certs = async (...args: readonly string[]): Promise<void> => {
    expect((await ringwatch('certs', ...args, '--authority', join(folder, 'ca'))).error).toBeUndefined();
  };
  const folders = [join(folder, 'default'), join(folder, 'explicit')] as const;
  const readDaysLeft = (): number[] =>
    folders.map((from) => {
      const { validTo } = new X509Certificate(readFileSync(join(from, 'certificate.pem')));
      return Math.round((Date.parse(validTo) - Date.now()) / dayMs);
    });
  await certs('init', 'prod');
  await certs('issue', 'agent', 'a', '--to', folders[0]);
  await certs('issue', 'agent', 'b', '--to', folders[1], '--days', '730');
  expect(readDaysLeft()).toEqual([3_650, 730]);
  onTestFinished(() => void vi.useRealTimers());
  vi.setSystemTime(Date.now() + 700 * dayMs);
  await certs('renew', ...folders);
  expect(readDaysLeft()).toEqual([2_950, 730]);
  vi.setSystemTime(Date.now() + 2_850 * dayMs);
  await certs('renew', ...folders);
  expect(readDaysLeft()).toEqual([100, 100]);
  await certs('renew', ...folders, '--days', '30');
  expect(readDaysLeft()).toEqual([30, 30]);
}, 60_000);

test('only a renewal by another CA keeps a copy of the replaced key', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-certs-'));
  const certs = (ca: string, ...args: string[]) => ringwatch('certs', ...args, '-a', join(folder, ca));
  const agent = join(folder, 'agent');
  for (const ca of ['right', 'wrong']) await certs(ca, 'init', 'prod');
  await certs('right', 'issue', 'agent', 'a', '--to', agent);
  for (let step = 1; step <= 3; step++) {
    await certs('right', 'replace-ca');
    expect(await certs('right', 'renew', agent)).toEqual({ stdout: expect.any(String), stderr: '' });
  }
  const key = readFileSync(join(agent, 'key.pem'), 'utf8');
  const { stderr } = await certs('wrong', 'renew', agent);
  const copies = /kept in (.*)/.exec(stderr)![1]!;
  expect(readFileSync(join(copies, 'key.pem'), 'utf8')).toBe(key);
}, 60_000);
