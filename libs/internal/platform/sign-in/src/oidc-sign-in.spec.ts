import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { resolveReturnUrl } from './oidc-sign-in.ts';

const ROOT = 'https://ops.example/ringwatch/';

test('the return URL keeps the path and query of a view', () => {
  expect(resolveReturnUrl(ROOT, '/hosts/a%2Fb?range=1h')).toBe(`${ROOT}hosts/a%2Fb?range=1h`);
});

test.each([
  'https://other.example',
  '//other.example',
  '/\\other.example',
  '/../grafana',
  '/%2e%2e/grafana',
  '/api/v1/session/oidc/start',
  `/${'a'.repeat(3_000)}`,
  '',
])('return path %# leads to the start page', (path) => {
  expect(resolveReturnUrl(ROOT, path)).toBe(ROOT);
});

test('no return path leaves the dashboard or breaks the Location header', async () => {
  const piece = fc.oneof(
    fc.constantFrom('/', '\\', '..', '%2e', '@', ':', '\r\n', '\t', '#', '?'),
    fc.string({ unit: 'grapheme' }),
  );
  const property = fc.property(fc.array(piece), (pieces) => {
    expect(resolveReturnUrl(ROOT, `/${pieces.join('')}`)).toMatch(
      /^https:\/\/ops\.example\/ringwatch\/[!-~]*$/,
    );
  });
  await fc.assert(property, { numRuns: 1_000 });
});
