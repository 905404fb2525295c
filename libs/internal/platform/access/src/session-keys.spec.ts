import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import {
  NONCE_BYTES,
  readSessionKeys,
  SESSION_KEY_BYTES,
  SessionKeys,
  formatSessionKeys,
} from './session-keys.ts';

const keysAfter = (text?: string): string =>
  formatSessionKeys(randomBytes(6), randomBytes(SESSION_KEY_BYTES), (text && readSessionKeys(text)) || []);
const session = { id: 'ab12', tokenId: '3f9a0c2e71d4', generation: 2, expiresAtMs: 1_800_000_000_000 };
const first = keysAfter();
const keys = SessionKeys.parse(first);
const sealed = keys.seal(session, randomBytes(NONCE_BYTES));

test('every process with the key can open a session', () => {
  expect(SessionKeys.parse(first).open(sealed)).toEqual(session);
  expect(keys.seal(session, randomBytes(NONCE_BYTES))).not.toBe(sealed);
  expect(sealed).not.toContain(session.tokenId);
});

test('a session survives one key rotation, but not two', () => {
  const second = keysAfter(first);
  expect(SessionKeys.parse(second).open(sealed)).toEqual(session);
  expect(SessionKeys.parse(keysAfter(second)).open(sealed)).toBeUndefined();
});

test('text that the keys did not seal is rejected', async () => {
  const characters = fc.constantFrom(...sealed.split(''), '.', '=');
  const changed = fc
    .tuple(fc.nat(sealed.length), fc.nat(3), fc.string({ unit: characters, maxLength: 4 }))
    .map(([at, removed, text]) => sealed.slice(0, at) + text + sealed.slice(at + removed));
  const strange = fc.string({ unit: characters, maxLength: 500 }).map((text) => sealed.slice(0, 13) + text);
  await fc.assert(
    fc.property(fc.oneof(changed, strange, fc.string()), (text) => {
      expect(keys.open(text)).toEqual(text === sealed ? session : undefined);
    }),
    { numRuns: caseCount(20_000) },
  );
});

test('changing any bit invalidates a sealed session', () => {
  const [id = '', text = ''] = sealed.split('.');
  const bytes = Buffer.from(text, 'base64url');
  for (let bit = 0; bit < bytes.length * 8; bit++) {
    const flipped = Buffer.from(bytes);
    flipped[bit >> 3] = (flipped[bit >> 3] as number) ^ (1 << (bit & 7));
    expect(keys.open(`${id}.${flipped.toString('base64url')}`)).toBeUndefined();
  }
});

test.each(['{', 'null', '{}', '{"keys":[]}', '{"keys":[null]}', '{"keys":[{"id":"x","key":""}]}'])(
  'an invalid key file is rejected: %s',
  (text) => {
    expect(() => SessionKeys.parse(text)).toThrow('session keys');
  },
);
