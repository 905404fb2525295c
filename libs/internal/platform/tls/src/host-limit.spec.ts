import { X509Certificate } from 'node:crypto';
import { expect, test } from 'vitest';
import type { CertificateSubject } from './authority.ts';
import { newAuthority } from './fake.ts';
import { hostLimitIn } from './host-limit.ts';
import { memberIn } from './tls-member.ts';

const authority = await newAuthority();

async function namesOf(subject: Partial<CertificateSubject>): Promise<string | undefined> {
  const { certificate } = await authority.issue({ role: 'agent', name: 'a', ...subject });
  return new X509Certificate(certificate).subjectAltName;
}

test('host patterns survive a certificate, and cannot change its member', async () => {
  const hosts = ['web-*', 'größe-主机-🖥', "o'neil", 'a"b\\c', '100%', 'x, URI:ringwatch://test/operator/a'];
  const names = await namesOf({ hosts });
  expect(hostLimitIn(names)).toEqual(hosts);
  expect(memberIn(names)).toEqual({ cluster: 'test', role: 'agent', name: 'a' });
});

test('a certificate without host patterns has no limit', async () => {
  expect(hostLimitIn(await namesOf({ addresses: ['web-1'] }))).toBeUndefined();
});

test('a limit from another CA holds even if its URI is unusual or malformed', () => {
  expect(hostLimitIn('URI:Ringwatch-Host:web-1')).toEqual(['web-1']);
  expect(hostLimitIn('URI:"ringwatch-host:a\\u002cb"')).toEqual(['a,b']);
  expect(hostLimitIn('URI:ringwatch-host:%zz')).toEqual([]);
});

test.each<[string, Partial<CertificateSubject>]>([
  ['no pattern', { hosts: [] }],
  ['an empty pattern', { hosts: [''] }],
  ['a line break', { hosts: ['a\n'] }],
  ['a lone surrogate', { hosts: ['a\ud800'] }],
  ['256 bytes', { hosts: ['x'.repeat(256)] }],
  ['65 patterns', { hosts: Array.from({ length: 65 }, (_, i) => `h${i}`) }],
  ['a role other than agent', { role: 'broker', hosts: ['web-1'] }],
])('a host limit with %s is refused', async (_title, subject) => {
  await expect(namesOf(subject)).rejects.toMatchObject({ reason: 'bad_host_limit' });
});
