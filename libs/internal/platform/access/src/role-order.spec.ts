import { expect, test } from 'vitest';
import { readAccess } from './access-document.ts';
import { AccessRules } from './access-rules.ts';

const ISSUER = 'https://id.example';
const rulesWith = (roles: string): string =>
  `{"version":1,"roles":{"viewer":["read"],"admin":["operate"]},"tokens":{},"issuers":{"${ISSUER}":` +
  `{"audience":"a\\":","keys":"${ISSUER}/keys","roles" : ${roles}}}}`;
const claims = { iss: ISSUER, sub: 'u', iat: 1, exp: 9, roles: ['4711', '12', 'contractors'] };
const roleIn = (text: string): string => AccessRules.parse(text).identifyClaims(claims, 0).role;

test.each([
  '{"contractors":"viewer","4711":"admin"}',
  '{"4711":"viewer","12":"admin"}',
  '{"contractors":"viewer","\\u00312":"admin"}',
  '[["contractors","viewer"],["4711","admin"]]',
])('the first entry of %s wins, also after the file is rewritten', (roles) => {
  const rewritten = JSON.stringify(readAccess(rulesWith(roles)), undefined, 2);
  expect([roleIn(rulesWith(roles)), roleIn(rewritten)]).toEqual(['viewer', 'viewer']);
});

test.each(['[["a"]]', '["a"]', '[["a","nobody"]]', '[["a","viewer"],["a","admin"]]', '{"1":{"2":3}}'])(
  'the role map %s is invalid',
  (roles) => expect(() => readAccess(rulesWith(roles))).toThrow('.roles must map'),
);
