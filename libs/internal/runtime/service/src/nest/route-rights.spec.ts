import { expect, test } from 'vitest';
import { GuardedRoutes } from './route-rights.ts';

test('a route gets its right from an exact entry or a wildcard', () => {
  const routes = new GuardedRoutes({ 'GET /a/:id': 'read', 'GET /a/*': 'operate', 'PUT /*': 'configure' });
  for (const url of ['/a/:id', '/a/b/c', '/a/']) routes.add('GET', url);
  routes.add(['HEAD', 'PUT'], '/a/b');
  const rights = ['/a/:id', '/a/b/c', '/a/', '/a/b'].map((url) => routes.rightFor('GET', url));
  expect(rights).toEqual(['read', 'operate', 'operate', 'read']);
  expect([routes.rightFor('HEAD', '/a/b'), routes.rightFor('PUT', '/a/b')]).toEqual(['operate', 'configure']);
});

test('a route that is not in the table fails an assertion', () => {
  const routes = new GuardedRoutes({ 'GET /a': 'read', 'GET /b/*': 'read' });
  for (const [method, url] of [
    ['POST', '/a'],
    ['GET', '/a/b'],
    ['GET', '/b'],
    ['GET', '/'],
  ] as const)
    expect(() => routes.add(method, url)).toThrow(`${method} ${url} declares no required right`);
});

test('routes below an unknown prefix need their own entries, despite outer wildcards', () => {
  const routes = new GuardedRoutes({ 'GET /*': 'read', 'GET /api/*': 'unknown', 'GET /api/a': 'read' });
  for (const url of ['/', '/icon.svg', '/api/a']) routes.add('GET', url);
  expect(() => routes.add('GET', '/api/b')).toThrow('GET /api/b declares no required right');
});

test('a path that does not exist also needs a token', () => {
  expect(new GuardedRoutes({}).rightFor('GET', undefined)).toBe('read');
});
