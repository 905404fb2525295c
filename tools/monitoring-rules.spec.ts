import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

const root = dirname(import.meta.dirname);
const SOURCES = [
  'libs/internal/alerts/*/src/**/*.ts',
  'apps/{agent,broker,config-sync,visualization-gateway}/src/**/*.ts',
];

function findNames(path: string, pattern: RegExp): string[] {
  const text = readFileSync(join(root, path), 'utf8');
  return Array.from(text.matchAll(pattern), ([, name = '']) => name);
}

test('the alert reference lists exactly the alerts of the rule file and those that servers send', () => {
  const paths = globSync(SOURCES, { cwd: root }).filter((path) => !/\.(spec|suite)\.ts$/.test(path));
  const inSources = paths.flatMap((path) => findNames(path, /\b(?:alert)?name: '(Ringwatch[A-Z]\w+)'/g));
  const inRuleFile = findNames('monitoring/ringwatch-rules.yaml', /- alert: (\w+)/g);
  const listed = findNames('docs/reference/built-in-rules.md', /^### (\w+)$/gm);
  expect(inSources).toContain('RingwatchQuorumLost');
  expect(new Set(listed)).toEqual(new Set([...inRuleFile, ...inSources]));
});
