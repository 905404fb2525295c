import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { IS_FULL } from '../../../tools/services/seeds.mjs';
import { ACCEPTED_BREAKS, findUnexpected } from './accepted-breaks.ts';
import type { Break } from './break.ts';
import { checkExports } from './check-exports.ts';
import { FROZEN_RELEASE } from './entry-points.ts';
import { findAdditions } from './frozen-surface.ts';
import { checkProtobuf, PROTO_FOLDER } from './protobuf.ts';
import { CHECKOUT, readReleases, type Release } from './release.ts';

const EARLY_RELEASES = new Set(['529322a', '3ab8ab0', '0eb16cb', '0.2.0']);
const COMPILE_TIMEOUT_MS = 300_000;
/** Each release was checked against its predecessors, so `npm test` omits the releases before the freeze. */
const releases = readReleases().filter(({ name }) => IS_FULL || !EARLY_RELEASES.has(name));
let breaks: Break[][];

beforeAll(() => {
  breaks = checkExports(
    CHECKOUT,
    releases.map(({ exports }) => exports),
  );
}, COMPILE_TIMEOUT_MS);

test('the frozen surface has no additions', { timeout: COMPILE_TIMEOUT_MS }, () => {
  const { exports } = releases.find(({ name }) => name === FROZEN_RELEASE) as Release;
  const additions = findAdditions(CHECKOUT, exports);
  expect(additions, 'export a function or another class from an /internal subpath instead').toEqual([]);
});

describe.each(releases)('release $name', (release) => {
  test('every export keeps a compatible signature', () => {
    const found = breaks[releases.indexOf(release)] as Break[];
    expect(findUnexpected(found, 'exports', ACCEPTED_BREAKS[release.name])).toEqual([]);
  });

  test('the protobuf definitions have no breaking change', () => {
    const found = checkProtobuf(release.protoFolder, join(CHECKOUT, PROTO_FOLDER));
    expect(findUnexpected(found, 'protobuf', ACCEPTED_BREAKS[release.name])).toEqual([]);
  });
});
