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
