import type { ProjectGraphProjectNode } from 'nx/src/devkit-exports.js';
import { expect, test } from 'vitest';
import { checkDomains } from './domains.ts';

function createLibrary(name: string, domain: string): ProjectGraphProjectNode {
  const tags = ['scope:internal', `domain:${domain}`];
  return { name, type: 'lib', data: { root: `libs/internal/${domain}/${name}`, tags } };
}

/** Checks a library `a` of the domain `from` that depends on a library `b` of the domain `to`. */
function checkImport(from: string, to: string, type = 'static'): string[] {
  return checkDomains({
    nodes: { a: createLibrary('a', from), b: createLibrary('b', to) },
    dependencies: { a: [{ source: 'a', target: 'b', type }] },
  });
}

test.each(['storage', 'state', 'platform'])('storage may import %s', (domain) => {
  expect(checkImport('storage', domain)).toEqual([]);
});

test.each(['static', 'dynamic'])('a %s import of a higher domain is a violation', (type) => {
  expect(checkImport('storage', 'query', type)).toEqual([
    'a must not import b: the domain query is above storage',
  ]);
});

test('an implicit dependency, which only orders tasks, may point upwards', () => {
  expect(checkImport('storage', 'query', 'implicit')).toEqual([]);
});

test('a library of an unknown domain is a violation', () => {
  expect(checkImport('storage', 'other')).toEqual([expect.stringContaining('b has no known domain: tag')]);
});

test.each([
  ['internal', 'libs/a', 'libs/internal/storage/a'],
  ['internal', 'libs/internal/model/a', 'libs/internal/storage/a'],
  ['public', 'libs/internal/storage/a', 'libs/a'],
])('a storage library of the scope %s in %s is a violation', (scope, root, folder) => {
  const data = { root, tags: [`scope:${scope}`, 'domain:storage'] };
  const messages = checkDomains({ nodes: { a: { name: 'a', type: 'lib', data } }, dependencies: {} });
  expect(messages).toEqual([`a is in ${root}; move it to ${folder}, or change its tags`]);
});
