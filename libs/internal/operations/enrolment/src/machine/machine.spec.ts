import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { expect, test } from 'vitest';
import { adoptAgent, findNewerVersion, pathsIn, writePrivate } from './agent-files.ts';
import { choosePathFlags, findOwnBrokers, mergeSettings, recordGrantedBrokers } from './agent-flags.ts';
import { parseJoinOptions } from './join-options.ts';
import { withCommand } from './systemd-service.ts';

const TOKEN = `rw_0123456789ab_${'x'.repeat(43)}`;
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-join-'));
const authority = join(folder, 'ca.pem');
writeFileSync(authority, rootCertificates[0]!);
const REQUIRED = ['https://a:1', '--authority', authority];

test.each([
  ['LF', Buffer.from(`${TOKEN}\n`)],
  ['a byte order mark and CRLF', Buffer.from(`\ufeff${TOKEN}\r\n`)],
  ['UTF-16', Buffer.from(`\ufeff${TOKEN}\r\n`, 'utf16le')],
])('a token file with %s takes precedence over the variable', (_name, bytes) => {
  writeFileSync(join(folder, 'token'), bytes);
  const options = parseJoinOptions([...REQUIRED, '--token-file', join(folder, 'token')], {
    RINGWATCH_JOIN_TOKEN: 'other',
  });
  expect(options).toMatchObject({ token: TOKEN });
});

test.each([[[TOKEN]], [['--token-file', TOKEN]], [[`--token=${TOKEN}`]]])(
  'the error for a misplaced token does not repeat it: %#',
  (args) => {
    expect(() => parseJoinOptions([...REQUIRED, ...args], {})).toThrow(
      expect.objectContaining({ code: 'invalid_argument', detail: expect.not.stringContaining(TOKEN) }),
    );
  },
);

test("joining again replaces the generated keys in any form, and keeps the user's lines", () => {
  const edited =
    '# mine\r\nbrokers:\r\n- a:1\r\n\r\n# spare\r\n- b:1\r\n' +
    'label:\r\n  env: prod\r"host-id" : old\r\ninterval-ms: 5000';
  expect(mergeSettings(edited, { 'host-id': '$&', brokers: ['c:1'], authority: '/a b' })).toBe(
    '# mine\nbrokers: ["c:1"]\nlabel:\n  env: prod\nhost-id: "$&"\ninterval-ms: 5000\nauthority: "/a b"\n',
  );
});

test("the operator's brokers stay, and the server's are updated", () => {
  const text = recordGrantedBrokers(recordGrantedBrokers('', ['old:1']), ['a:1', 'b:1']);
  expect(findOwnBrokers(text, { brokers: ['a:1', 'b:1'] })).toBeUndefined();
  expect(findOwnBrokers(text.replaceAll('\n', '\r\n'), { brokers: ['a:1', 'b:1'] })).toBeUndefined();
  expect(findOwnBrokers(text, { brokers: ['tunnel:1'] })).toEqual(['tunnel:1']);
  // A file may lack the record.
  expect(findOwnBrokers('brokers: ["old:1"]\n', { brokers: ['old:1'] })).toBeUndefined();
});

test("generated paths follow a copied folder, and the operator's stay", () => {
  const generated = { tokenFile: ['/a/agent.token'], authority: ['/a/ca.pem'], dataDir: ['/a/data'] };
  expect(choosePathFlags(generated, pathsIn('/b'), false)).toEqual({
    'token-file': '/b/agent.token',
    authority: '/b/ca.pem',
    'data-dir': '/b/data',
  });
  const own = { tokenFile: ['/run/token'], authority: ['/etc/all.pem'], dataDir: ['/big/data'] };
  expect(choosePathFlags(own, pathsIn('/b'), false)).toEqual({});
  expect(choosePathFlags(own, pathsIn('/b'), true)).toEqual({ 'token-file': '/b/agent.token' });
});

test('a service adopts the earlier agent of the same server, and only once', async () => {
  const folders = ['unused', 'foreign', 'own'].map((name) => join(folder, name));
  for (const name of ['foreign', 'own']) {
    const former = pathsIn(join(folder, name));
    for (const file of ['token', 'config'] as const) await writePrivate(former[file], `${name} ${file}`);
    await writePrivate(former.authority, rootCertificates[name === 'own' ? 0 : 1]!);
  }
  const service = pathsIn(join(folder, 'service'));
  expect(await adoptAgent(folders, service, rootCertificates[0]!)).toBe(folders[2]);
  expect(readFileSync(service.token, 'utf8')).toBe('own token');
  expect(readFileSync(service.config, 'utf8')).toBe('own config');
  expect(await adoptAgent(folders, service, rootCertificates[0]!)).toBeUndefined();
});

test("the service runs this machine's Node with the unit's own arguments", () => {
  const unit = readFileSync(
    new URL('../../../../../../docker/systemd/ringwatch-agent.service', import.meta.url),
    'utf8',
  );
  expect(withCommand(unit, ['/opt/100% node', '/opt/main.js'])).toContain(
    '[Service]\nExecStart="/opt/100%% node" "/opt/main.js" --config /etc/ringwatch/agent.yaml\n',
  );
});

test.each([
  ['{"version":"0.10.0"}', '0.10.0'],
  ['{"version":"1.0.0"}', '1.0.0'],
  ['{"version":"0.9.2"}', '0.9.2'],
  ['{"version":"0.9.1"}', undefined],
  ['{"version":"0.8.30"}', undefined],
  ['{"version":', undefined],
  ['{}', undefined],
])('a package of 0.9.1 finds in the manifest %s the newer version %s', (manifest, newer) => {
  const writeProgram = (text: string): string => {
    const program = mkdtempSync(join(tmpdir(), 'ringwatch-program-'));
    writeFileSync(join(program, 'main.js'), '');
    writeFileSync(join(program, 'package.json'), text);
    return program;
  };
  expect(findNewerVersion(writeProgram(manifest), writeProgram('{"version":"0.9.1"}'))).toBe(newer);
});
