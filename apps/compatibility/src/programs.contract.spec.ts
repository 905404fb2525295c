import { beforeAll, describe, expect, test } from 'vitest';
import { ACCEPTED_BREAKS, findUnexpected } from './accepted-breaks.ts';
import { readCommandFacts } from './command-facts.ts';
import { compareFacts } from './facts.ts';
import { CHECKOUT, readReleases } from './release.ts';
import { readServerFacts } from './server-facts.ts';

const READ_TIMEOUT_MS = 300_000;
const releases = readReleases();
let current: Record<'commands' | 'http' | 'metrics', string[]>;

beforeAll(async () => {
  const commands = await readCommandFacts(
    CHECKOUT,
    releases.flatMap((release) => release.commands),
  );
  current = { commands, ...(await readServerFacts(CHECKOUT)) };
}, READ_TIMEOUT_MS);

describe.each(releases)('release $name', (release) => {
  test.each(['commands', 'http', 'metrics'] as const)('every fact of %s.txt still holds', (kind) => {
    const found = compareFacts(release[kind], current[kind]);
    expect(findUnexpected(found, kind, ACCEPTED_BREAKS[release.name])).toEqual([]);
  });
});
