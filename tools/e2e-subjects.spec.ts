import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { affectedSubjects, e2eSubjects } from './e2e-subjects.mjs';
import { APPS } from './launch/bundles.mjs';

const sources = join(import.meta.dirname, '../apps/e2e/src');
const specs = readdirSync(sources, { recursive: true, encoding: 'utf8' }).filter((path) =>
  path.endsWith('.e2e.spec.ts'),
);

/** The text of a file and of the files that it imports, transitively. */
function textReachedFrom(file: string): string {
  const files = new Set([file]);
  for (const path of files)
    for (const [, imported = ''] of readFileSync(path, 'utf8').matchAll(/from '(\.[^']+\.ts)'/g))
      files.add(join(dirname(path), imported));
  return [...files].map((path) => readFileSync(path, 'utf8')).join('\n');
}

test.each(specs)('%s belongs to a subject that depends on every app that it runs', (spec) => {
  const text = textReachedFrom(join(sources, spec));
  const run = APPS.filter(
    (app) =>
      text.includes('tools/start.mjs') || text.includes(`appMain('${app}')`) || text.includes(`/${app}/`),
  );
  expect(e2eSubjects().get(spec.split('/')[0])).toEqual(expect.arrayContaining(run));
});

test('a change selects only the subjects that run an affected project', () => {
  const selected = affectedSubjects(['cli', 'e2e'], ['apps/cli/src/main.ts']);
  expect(selected).toContain('cluster');
  expect(selected).not.toContain('raft');
  expect(selected).not.toContain('durability');
  expect(affectedSubjects(['docs'], ['docs/getting-started.md'])).toEqual(['defaults', 'manual']);
  expect(affectedSubjects(['raft'], ['libs/raft/README.md'])).toEqual([
    'defaults',
    'install',
    'manual',
    'query',
  ]);
  expect(affectedSubjects(['e2e'], ['apps/e2e/src/system.ts'])).toEqual([...e2eSubjects().keys()]);
});
