import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseRedisUrl, readCredentials, withCredentials } from './index.ts';
import { optionsOf } from './open-redis.ts';

function directoryWith(content: string | Buffer): string {
  const directory = join(mkdtempSync(join(tmpdir(), 'ringwatch-credentials-')), 'secrets');
  mkdirSync(directory);
  writeFileSync(join(directory, 'east'), content);
  return directory;
}

test.each([
  ['p:a=s#s', { password: 'p:a=s#s' }],
  ['\uFEFFsésame \r\n\r\n', { password: 'sésame' }],
  [Buffer.from('\uFEFFsésame\r\n', 'utf16le'), { password: 'sésame' }],
  ['{braces', { password: '{braces' }],
  ['password=password=x\n', { password: 'password=x' }],
  ['# east\nusername=app\r\nPASSWORD = "a b"\n', { username: 'app', password: 'a b' }],
  ['password: a=b\nuser: app', { username: 'app', password: 'a=b' }],
  ['{\n  "username": "app",\n  "password": " x "\n}\n', { username: 'app', password: ' x ' }],
])('%j is read as %j', (content, credentials) => {
  expect(readCredentials(directoryWith(content), 'east')).toEqual(credentials);
});

test.each([
  ['\n', 'is empty'],
  ['app\nhunter2\n', 'unknown form'],
  ['password=hunter2\npassword=hunter3', 'unknown form'],
  ['username=hunter2', 'unknown form'],
  ['{"pass": "hunter2"}', 'unknown form'],
  [Buffer.from('hunter2\u00E9', 'latin1'), 'save it as UTF-8'],
  ['hunter2'.repeat(2_000), 'limit 8192'],
])('file %# is refused without being quoted', (content, message) => {
  const read = (): unknown => readCredentials(directoryWith(content), 'east');
  expect(read).toThrow(message);
  expect(read).toThrow(/^(?!.*hunter)/);
});

test.each(['../secrets/east', '/east', '..', '', 'a\\b', 'east\0'])('the name %j is refused', (name) => {
  expect(() => readCredentials(directoryWith('x'), name)).toThrow('not a path');
});

test('links are followed within the directory only', () => {
  const directory = directoryWith('x');
  mkdirSync(join(directory, '..2026_01_01'));
  writeFileSync(join(directory, '..2026_01_01', 'west'), 'mounted');
  symlinkSync('..2026_01_01', join(directory, '..data'));
  symlinkSync('..data/west', join(directory, 'west'));
  symlinkSync(directory, `${directory}-link`);
  expect(readCredentials(`${directory}-link`, 'west')).toEqual({ password: 'mounted' });
  writeFileSync(`${directory}-other`, 'outside');
  symlinkSync(`${directory}-other`, join(directory, 'north'));
  expect(() => readCredentials(directory, 'north')).toThrow('leaves the credentials directory');
  symlinkSync('..data', join(directory, 'south'));
  expect(() => readCredentials(directory, 'south')).toThrow('not a regular file');
});

test('a missing file or directory is named', () => {
  expect(() => readCredentials(directoryWith('x'), 'west')).toThrow(/"west".*secrets\/west does not exist/);
  expect(() => readCredentials(undefined, 'west')).toThrow('--credentials-dir is not set');
});

test('credentials replace the whole login of a URL, and are read for each connection', () => {
  const directory = directoryWith('first');
  const url = withCredentials('redis://main:hunter2@east:1?password-file=/run/main', directory, 'east');
  expect(url).not.toMatch(/main|hunter2|first/);
  expect(optionsOf(parseRedisUrl(url))).toEqual({ host: 'east', port: 1, db: 0, password: 'first' });
  writeFileSync(join(directory, 'east'), 'username=app\npassword=second');
  expect(optionsOf(parseRedisUrl(url))).toMatchObject({ username: 'app', password: 'second' });
});
