import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from 'vitest';
import { ACCEPTED_BREAKS, findUnexpected } from './accepted-breaks.ts';
import { readCommandFacts } from './command-facts.ts';
import { compareFacts } from './facts.ts';
import { CHECKOUT, readReleases } from './release.ts';
import { readServerFacts } from './server-facts.ts';

const READ_TIMEOUT_MS = 300_000;
const releases = readReleases();
let current: Record<'commands' | 'http' | 'metrics', string[]>;

/**
 * Starting the CLI once per command takes a minute of CPU time, so only the full suite does that. `npm test`
 * reads the generated reference, which `npm run lint` compares with the CLI's sources.
 */
function readDocumentedHelp(): Map<string, string> {
  if (process.env['FULL_TESTS'] === 'true') return new Map();
  const page = readFileSync(new URL('../../../docs/reference/cli.md', import.meta.url), 'utf8');
  const sections = page.matchAll(/^## (ringwatch .+)\n\n```text\n([^]*?)^```$/gm);
  return new Map(Array.from(sections, ([, command = '', help = '']) => [command, help]));
}

beforeAll(async () => {
  const commands = await readCommandFacts(
    CHECKOUT,
    releases.flatMap((release) => release.commands),
    readDocumentedHelp(),
  );
  current = { commands, ...(await readServerFacts(CHECKOUT)) };
}, READ_TIMEOUT_MS);

describe.each(releases)('release $name', (release) => {
  test.each(['commands', 'http', 'metrics'] as const)('every fact of %s.txt still holds', (kind) => {
    const found = compareFacts(release[kind], current[kind]);
    expect(findUnexpected(found, kind, ACCEPTED_BREAKS[release.name])).toEqual([]);
  });
});
