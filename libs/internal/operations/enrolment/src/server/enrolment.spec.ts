import { execFileSync } from 'node:child_process';
import { randomBytes, X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { BACKDATE_MS } from '@ringwatch/tls';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Enrolment, packAgent, storePackage } from '../index.ts';
import { EARLIER_PACKAGES_MAX } from './package-files.ts';

const DAY_MS = 86_400_000;
let folder: string;
let clock: FakeClock;
let enrolment: Enrolment;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ringwatch-enrolment-'));
  const [accessFile, authorityFile, packageFile] = ['access.json', 'ca.pem', 'agent.tgz'].map((name) =>
    join(folder, name),
  );
  writeFileSync(accessFile!, '{"version": 1, "roles": {}, "tokens": {}}');
  writeFileSync(authorityFile!, rootCertificates[0]!);
  writeFileSync(packageFile!, 'package');
  clock = new FakeClock();
  const files = { accessFile: accessFile!, authorityFile: authorityFile!, packageFile: packageFile! };
  enrolment = new Enrolment({ ...files, url: 'https://a:1', brokers: ['a:2'], clock, logger: silentLogger });
});
afterEach(() => rmSync(folder, { recursive: true }));

function enrol(token: string, hostId: string, latestMs?: number): Promise<unknown> {
  const request = { hostId, tokenId: randomBytes(6).toString('hex'), hash: randomBytes(32).toString('hex') };
  return enrolment.enrol(token, request, async () => latestMs);
}

test("a host's data takes its id only if it is newer than the server's CA", async () => {
  const { token } = await enrolment.invite();
  const createdMs = new X509Certificate(rootCertificates[0]!).validFromDate.getTime() + BACKDATE_MS;
  await expect(enrol(token, 'scraped', createdMs)).rejects.toThrow('already has data');
  expect(await enrol(token, 'restored', createdMs - 1)).toMatchObject({ hostId: 'restored' });
  await expect(enrol(token, 'restored', createdMs - 1)).rejects.toThrow('another machine has joined');
});

test('one join token admits many machines at once, and each id only once', async () => {
  const { token } = await enrolment.invite();
  const outcomes = await Promise.allSettled(
    Array.from({ length: 40 }, (_, i) => enrol(token, `web-${i % 20}`)),
  );
  expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(20);
  expect((await enrolment.list()).hosts).toHaveLength(20);
  expect(readFileSync(join(folder, 'access.json'), 'utf8')).not.toContain(token.slice(-43));
});

test('a join token is refused by its cause, and removed a week after its expiry', async () => {
  const [revoked, expired] = [await enrolment.invite(), await enrolment.invite(1_000)];
  await enrolment.revokeToken(revoked.id);
  await clock.advance(1_000);
  await expect(enrol(revoked.token, 'a')).rejects.toMatchObject({ reason: 'token_revoked' });
  await expect(enrol(expired.token, 'a')).rejects.toMatchObject({ reason: 'token_expired' });
  await clock.advance(9 * DAY_MS);
  const { id } = await enrolment.invite();
  expect((await enrolment.list()).tokens).toMatchObject([{ id, state: 'active' }]);
});

test.each([
  ['web-*', 'is a pattern'],
  ['*', 'is a pattern'],
  ['ringwatch-system/broker/b1', 'is reserved'],
  ['LOCALHOST', 'is reserved'],
  ['job:node', 'is invalid'],
  ['__proto__', 'is invalid'],
  ['', 'is invalid'],
  ['a'.repeat(65), 'is invalid'],
])('the host id "%s" %s', async (hostId, problem) => {
  await expect(enrol((await enrolment.invite()).token, hostId)).rejects.toThrow(problem);
});

test('a saved command keeps its token while half of the lifetime remains', async () => {
  const first = await enrolment.renewInvitation('');
  await clock.advance(DAY_MS / 2);
  expect(await enrolment.renewInvitation(first.command)).toEqual(first);
  await clock.advance(1);
  const second = await enrolment.renewInvitation(first.command);
  expect((await enrolment.list()).tokens).toMatchObject([{ id: first.id }, { id: second.id }]);
});

test('a revoked token, and one from a clock that was ahead, are not offered again', async () => {
  const revoked = await enrolment.invite();
  await enrolment.revokeToken(revoked.id);
  for (const { id, command } of [revoked, await enrolment.invite(2 * DAY_MS)])
    expect((await enrolment.renewInvitation(command)).id).not.toBe(id);
});

test('the commands of earlier releases find their packages, up to the limit', async () => {
  const packageFile = join(folder, 'agent.tgz');
  const download = (id?: string): string => readFileSync(enrolment.findPackage(id), 'utf8');
  const upgrade = async (release: number): Promise<string | undefined> => {
    utimesSync(packageFile, release, release);
    storePackage(packageFile, Buffer.from(`release ${release}`));
    return /\?id=(\w+)/.exec((await enrolment.invite()).command)?.[1];
  };
  const first = await upgrade(1);
  await upgrade(1);
  const second = await upgrade(2);
  expect(download()).toBe('release 2');
  expect(download(first)).toBe('release 1');
  expect(download(second)).toBe('release 2');
  expect(download('../agent')).toBe('release 2');
  for (let release = 3; release <= EARLIER_PACKAGES_MAX + 1; release++) await upgrade(release);
  expect(download(first)).toBe('release 1');
  await upgrade(EARLIER_PACKAGES_MAX + 2);
  expect(download(first)).toBe(`release ${EARLIER_PACKAGES_MAX + 2}`);
});

test('invalid access rules are never rewritten', async () => {
  const text = '{"version": 1, "roles": {"typo": ["reed"]}, "tokens": {}}';
  writeFileSync(join(folder, 'access.json'), text);
  await expect(enrolment.invite()).rejects.toThrow('roles.typo[0]');
  expect(readFileSync(join(folder, 'access.json'), 'utf8')).toBe(text);
});

test('tar unpacks the package, whose bytes do not depend on the times of its files', async () => {
  const bundle = join(folder, 'bundle');
  const files = { 'main.js': 'x'.repeat(512), 'chunks/a.js': 'größe', empty: '' };
  mkdirSync(join(bundle, 'chunks'), { recursive: true });
  for (const [name, text] of Object.entries({ ...files, 'main.js.map.gz': '{}' }))
    writeFileSync(join(bundle, name), text);
  const archive = await packAgent(bundle);
  const listed = execFileSync('tar', ['-C', folder, '-xvzf', '-'], { input: archive, encoding: 'utf8' });
  expect(listed).toBe('package/chunks/a.js\npackage/empty\npackage/main.js\n');
  for (const [name, text] of Object.entries(files))
    expect(readFileSync(join(folder, 'package', name), 'utf8')).toBe(text);
  utimesSync(join(bundle, 'main.js'), 1, 1);
  expect(await packAgent(bundle)).toEqual(archive);
});
