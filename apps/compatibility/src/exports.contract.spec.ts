import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { IS_FULL } from '../../../tools/services/seeds.mjs';
import { ACCEPTED_BREAKS, findUnexpected } from './accepted-breaks.ts';
import type { Break } from './break.ts';
import { planExportCheck } from './check-exports.ts';
import { FROZEN_RELEASE, loadSources } from './entry-points.ts';
import { planAdditionCheck } from './frozen-surface.ts';
import { checkProtobuf, PROTO_FOLDER } from './protobuf.ts';
import { CHECKOUT, readReleases, type Release } from './release.ts';

const EARLY_RELEASES = new Set(['529322a', '3ab8ab0', '0eb16cb', '0.2.0']);
const COMPILE_TIMEOUT_MS = 300_000;
/** Each release was checked against its predecessors, so `npm test` omits the releases before the freeze. */
const releases = readReleases().filter(({ name }) => IS_FULL || !EARLY_RELEASES.has(name));
let breaks: Break[][];
let additions: string[];

beforeAll(() => {
  const reports = releases.map(({ exports }) => exports);
  const frozen = releases.find(({ name }) => name === FROZEN_RELEASE) as Release;
  const exportCheck = planExportCheck(CHECKOUT, reports);
  const additionCheck = planAdditionCheck(CHECKOUT, frozen.exports);
  const program = loadSources(CHECKOUT, [exportCheck, additionCheck]);
  breaks = exportCheck.run(program);
  additions = additionCheck.run(program);
}, COMPILE_TIMEOUT_MS);

test('the frozen surface has no additions', () => {
  expect(additions, 'tag a member as @internal, or move an export to an /internal subpath').toEqual([]);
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
