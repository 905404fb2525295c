import { mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SessionKeys } from '@ringwatch/access';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { Sessions } from './sessions.ts';

const HUGE_CHARS = 256 * 1024;
/** About fifty times the normal parsing time. Quadratic parsing would take far longer. */
const CPU_MS_MAX = 5_000;
const started = { tokenId: '3f9a0c2e71d4', generation: 0 };
const newPath = (): string => join(mkdtempSync(join(tmpdir(), 'ringwatch-sessions-')), 'keys.json');
const open = (path: string): Promise<Sessions> => Sessions.open(path, new FakeClock(), silentLogger);
const sent = (setCookie: string): string => `theme=dark; ${setCookie.split(';', 1)[0]}`;

test('a session is valid in every process with the same keys, and its cookie is same-site', async () => {
  const path = newPath();
  const sessions = await open(path);
  const cookie = sessions.begin(started);
  expect(cookie).toMatch(
    /^__Host-ringwatch=[\w.-]+; Path=\/; Secure; HttpOnly; SameSite=Strict; Max-Age=43200$/,
  );
  expect((await open(path)).in(sent(cookie))).toMatchObject(started);
  expect((await open(newPath())).in(sent(cookie))).toBeUndefined();
  expect(statSync(path).mode & 0o77).toBe(0);
});

test('signing out ends only that session', async () => {
  const sessions = await open(newPath());
  const [one, two] = [sent(sessions.begin(started)), sent(sessions.begin(started))];
  expect(sessions.end(one)).toContain('Max-Age=0');
  expect([sessions.in(one), sessions.in(two)?.tokenId]).toEqual([undefined, started.tokenId]);
  for (const nothing of [undefined, '', '__Host-ringwatch', 'a=b'])
    expect(sessions.in(nothing)).toBeUndefined();
});

test('a signed-out session stays ended, however many others sign out', async () => {
  const clock = new FakeClock();
  const sessions = await Sessions.open(newPath(), clock, silentLogger);
  const [first, other] = [
    sent(sessions.begin(started)),
    sent(sessions.begin({ tokenId: 'b', generation: 0 })),
  ];
  sessions.end(first);
  for (let i = 0; i < 1_000; i++) sessions.end(sent(sessions.begin(started)));
  expect([sessions.in(first), sessions.in(other)?.tokenId]).toEqual([undefined, 'b']);
  await clock.advance(1);
  expect(sessions.in(sent(sessions.begin(started)))).toBeDefined();
});

test('one sign-out a day does not end other sessions of the same token', async () => {
  const clock = new FakeClock();
  const sessions = await Sessions.open(newPath(), clock, silentLogger);
  for (let day = 0; day <= 100; day++) {
    await clock.advance(86_400_000);
    sessions.end(sent(sessions.begin(started)));
  }
  const other = sent(sessions.begin(started));
  sessions.end(sent(sessions.begin(started)));
  expect(sessions.in(other)).toBeDefined();
  sessions.close();
});

test('no Cookie header causes an exception, and a partial cookie opens no session', async () => {
  const sessions = await open(newPath());
  const [pair = ''] = sessions.begin(started).split(';', 1);
  const [name = '', value = ''] = pair.split('=');
  const damaged = fc
    .tuple(fc.nat(pair.length - 1), fc.string({ maxLength: 2 }))
    .map(([at, text]) => `${pair.slice(0, at)}${text}${pair.slice(at + 1)}`);
  const marks = fc.constantFrom(';', '; ', '=', ' ', '"', ',', '%', '\0', '__proto__');
  const names = fc.constantFrom(pair, `${name}=`, `${name.toLowerCase()}=`, 'ringwatch=', value);
  const piece = fc.oneof(marks, names, damaged, fc.string({ unit: 'binary-ascii' }));
  const headers = fc.array(piece, { maxLength: 6 }).map((pieces) => pieces.join(''));
  const whole = new RegExp(`(^|;)\\s*${pair.replace('.', '\\.')}(=|\\s*(;|$))`);
  let opened = 0;
  const isSound = (header: string): boolean => {
    const session = sessions.in(header);
    if (session !== undefined) opened++;
    return session === undefined || (session.tokenId === started.tokenId && whole.test(header));
  };
  await fc.assert(fc.property(headers, isSound), { numRuns: caseCount(1_000) });
  expect(opened).toBeGreaterThan(0);
});

test('a huge Cookie header costs one attempt to open a cookie, and bounded work', async () => {
  const sessions = await open(newPath());
  const [pair = ''] = sessions.begin(started).split(';', 1);
  const opening = vi.spyOn(SessionKeys.prototype, 'open');
  onTestFinished(() => opening.mockRestore());
  const before = process.cpuUsage();
  for (const unit of [';', '=', ' ', 'a=b; ', `${pair}A; `, '__Host-ringwatch=']) {
    opening.mockClear();
    // Sixteen times Node's header size limit.
    expect(sessions.in(`${unit.repeat(HUGE_CHARS / unit.length)}x`)).toBeUndefined();
    expect(opening.mock.calls.length).toBeLessThanOrEqual(1);
  }
  const { user, system } = process.cpuUsage(before);
  expect((user + system) / 1_000).toBeLessThan(CPU_MS_MAX);
});

test('invalid keys are refused', async () => {
  const path = newPath();
  writeFileSync(path, '{}');
  await expect(open(path)).rejects.toThrow('session keys');
  expect(readFileSync(path, 'utf8')).toBe('{}');
});
