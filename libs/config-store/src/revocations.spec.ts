import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigStore } from './config-store.ts';
import { ConfigWriter } from './config-writer.ts';
import { SourceOfTruth } from './source-of-truth.ts';

const ID = '3f9a0c2e71d4';
const ISSUER = 'https://id.example';
const PAST = '2020-01-02T03:04:05.000Z';
const TOKEN = { name: 'grafana', role: 'viewer', hash: 'ab'.repeat(32) };
const EMPTY = { version: 1 as const, roles: { viewer: ['read'] }, tokens: {} };
const withToken = (fields: object = {}) => ({ ...EMPTY, tokens: { [ID]: { ...TOKEN, ...fields } } });
const ACTIVE = withToken();
const REVOKED = withToken({ revoked: PAST });

function withIssuer(fields: object = {}) {
  const roles = [
    ['contractors', 'viewer'],
    ['4711', 'viewer'],
  ];
  return { ...EMPTY, issuers: { [ISSUER]: { audience: 'a', keys: `${ISSUER}/keys`, roles, ...fields } } };
}

async function openConsul(): Promise<EmbeddedConsul> {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  return kv;
}

async function readRules(kv: EmbeddedConsul): Promise<unknown> {
  const { document } = await new SourceOfTruth(kv).read('access', 'rules');
  return JSON.parse(document?.text ?? 'null');
}

/** Writes the versions in order. Undefined deletes the rules. */
async function writeVersions(...values: readonly unknown[]) {
  const kv = await openConsul();
  const writer = new ConfigWriter({ authority: new SourceOfTruth(kv) });
  const versions = [];
  for (const value of values) {
    const written =
      value === undefined ? writer.delete('access', 'rules') : writer.putJson('access', 'rules', value);
    versions.push((await written).document.version);
  }
  return { kv, writer, versions };
}

test('a rollback restores the roles, and keeps the token revoked', async () => {
  const { kv, writer, versions } = await writeVersions(ACTIVE, { ...REVOKED, roles: { viewer: [] } });
  await writer.rollback('access', 'rules', versions[0]!);
  expect(await readRules(kv)).toEqual(REVOKED);
});

test.each([
  ['rules without the token', EMPTY],
  ['a deletion of the rules', undefined],
])('a revocation outlasts %s', async (_name, between) => {
  const { kv } = await writeVersions(ACTIVE, REVOKED, between, ACTIVE);
  expect(await readRules(kv)).toEqual(REVOKED);
});

test('a plan and its apply keep a revocation, and a second plan has no change', async () => {
  const { kv, writer } = await writeVersions(ACTIVE, REVOKED);
  const roles = { viewer: ['read', 'metrics'] };
  const documents = [{ family: 'access', key: 'rules', value: { ...ACTIVE, roles } }];
  const { changes, warnings } = await writer.plan({ documents });
  expect(warnings).toEqual(['access/rules keeps revocations that the new value lacks']);
  expect(changes).toMatchObject([{ value: { tokens: REVOKED.tokens } }]);
  await writer.apply({ changes: [{ ...documents[0]!, version: changes[0]!.version }] });
  expect(await readRules(kv)).toEqual({ ...REVOKED, roles });
  expect(await writer.plan({ documents })).toMatchObject({ changes: [], unchanged: 1 });
});

test.each([
  ['ended sessions', withToken({ generation: 2 }), withToken({ generation: 1 })],
  ["an issuer's revocation", withIssuer({ after: PAST }), withIssuer()],
  ["an issuer's later revocation", withIssuer({ after: PAST }), withIssuer({ after: '2019-01-01' })],
])('older rules do not undo %s', async (_name, current, older) => {
  const { kv } = await writeVersions(current, older);
  expect(await readRules(kv)).toEqual(current);
});

test.each([
  ['a new secret under the id of a revoked token', REVOKED, withToken({ hash: 'cd'.repeat(32) })],
  ['the removal of a revoked token', REVOKED, EMPTY],
  [
    'the correction of a time in the future',
    withIssuer({ after: '2999-01-01' }),
    withIssuer({ after: PAST }),
  ],
])('%s is written as given', async (_name, current, next) => {
  const { kv } = await writeVersions(current, next);
  expect(await readRules(kv)).toEqual(next);
});

test('config-sync revokes a token again after the restore of an older Consul', async () => {
  const snapshotPath = join(mkdtempSync(join(tmpdir(), 'ringwatch-revocations-')), 'snapshot');
  const before = new ConfigStore({ kv: (await writeVersions(ACTIVE, REVOKED)).kv, snapshotPath });
  await before.start();
  await before.close();
  const { kv: restored } = await writeVersions(ACTIVE);
  const after = new ConfigStore({ kv: restored, snapshotPath });
  onTestFinished(() => after.close());
  await after.start();
  await expect.poll(() => readRules(restored), { timeout: 5_000 }).toEqual(REVOKED);
});
