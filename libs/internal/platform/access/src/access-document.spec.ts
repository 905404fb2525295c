import { expect, test } from 'vitest';
import { checkNewDates } from './access-dates.ts';
import { readAccess } from './access-document.ts';
import { AccessRules } from './access-rules.ts';
import { hashSecret, parseToken, formatToken, TOKEN_BYTES, type TokenParts } from './token.ts';

const token = formatToken(Buffer.alloc(TOKEN_BYTES, 0xab));
const { id, secret } = parseToken(token) as TokenParts;
const hash = hashSecret(secret).toString('hex');
const NOW = Date.parse('2026-01-01');

function textWith(rule: object, sections: object = {}): string {
  const tokens = { [id]: { name: 'grafana', role: 'viewer', hash, ...rule } };
  return JSON.stringify({ version: 1, roles: { viewer: ['read'] }, tokens, ...sections });
}

test.each(['José', "o'brien", '運用チーム', 'ci (staging)', '👨\u200D💻'])(
  'a token may be named %s',
  (name) => {
    expect(AccessRules.parse(textWith({ name })).identify(token, NOW).name).toBe(name);
  },
);

test.each([
  ['a quoted version', textWith({}, { version: '1' })],
  ['an upper-case hash', textWith({ hash: hash.toUpperCase() })],
  ['an upper-case id', textWith({}).replace(id, id.toUpperCase())],
  ['null for absent fields', textWith({ expires: null, revoked: null }, { issuers: null })],
  ['a padded right in another case', textWith({}, { roles: { viewer: [' Read '] } })],
  ['one right without a list', textWith({}, { roles: { viewer: 'read' } })],
])('%s gives the same rules as the clean file', (_, text) => {
  expect(readAccess(text)).toEqual(readAccess(textWith({})));
});

test.each([
  [{ revokd: '2020-01-01' }, `tokens.${id} has an unknown field "revokd"; the fields are name, role`],
  [{ name: 'a\u001B[2J' }, '.name must be 1 to 64 printable characters'],
  [{ name: 'a\u202Eb' }, '.name must be 1 to 64 printable characters'],
  [{ revoked: true }, '.revoked must be an ISO 8601 date'],
  [{ hash: 'abc' }, '.hash must be the SHA-256 of the secret as 64 hex digits'],
])('the error for %j names the field and the rule', (rule, message) => {
  expect(() => readAccess(textWith(rule))).toThrow(message);
});

test.each([textWith({ [token]: 1 }), textWith({ hash: secret }), `{"tokens": ${token}}`])(
  'an error does not quote a misplaced secret: %#',
  (text) => {
    expect(() => readAccess(text)).toThrow(
      expect.objectContaining({ message: expect.not.stringContaining(secret.slice(0, 8)) }),
    );
  },
);

test('an unknown section is ignored with a warning', () => {
  expect(AccessRules.parse(textWith({}, { limit: {} })).warnings).toEqual([
    expect.stringContaining('unknown field "limit"'),
  ]);
});

test.each(['03/04/2027', 'next 5', '2027-02-30'])(
  '%s works in existing rules, but not in new ones',
  (date) => {
    const text = textWith({ expires: date });
    const rules = AccessRules.parse(text);
    expect(rules.identify(token, Date.parse(date) - 1).name).toBe('grafana');
    expect(() => rules.identify(token, Date.parse(date))).toThrow('expired');
    expect(rules.warnings).toEqual([expect.stringContaining(`tokens.${id}.expires is not a valid ISO 8601`)]);
    const document = readAccess(text);
    expect(() => checkNewDates(document, document)).not.toThrow();
    expect(() => checkNewDates(document, readAccess(textWith({})))).toThrow('must be a valid ISO 8601 date');
  },
);

test.each(['2027-03-04', '2027-03-04T01:00:00+01'])('%s is accepted without a warning', (expires) => {
  const rules = AccessRules.parse(textWith({ expires }));
  expect(rules.warnings).toEqual([]);
  expect(rules.identify(token, Date.UTC(2027, 2, 4) - 1).name).toBe('grafana');
  expect(() => rules.identify(token, Date.UTC(2027, 2, 4))).toThrow('expired');
});
