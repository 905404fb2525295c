/** npm checks no `engines` field of a package that is inlined into a bundle, so this spec does. */
import { globSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../system.ts';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly engines?: { readonly node?: string };
}

const semver = createRequire(import.meta.url)('semver') as {
  minVersion(range: string): { readonly version: string };
  satisfies(version: string, range: string): boolean;
};

/** These versions declare Node 22. Check each new version on the oldest Node before listing it. */
const REVIEWED = [
  // Loaded with the page's files, which bundles.e2e.spec.ts requests on the oldest Node. No route calls it.
  'content-disposition@3.1.0',
  // Used only by Fastify's `inject()`, which no app calls.
  'cookie@2.0.2',
  // Builds the OpenAPI documents, which bundles.e2e.spec.ts requests on the oldest Node.
  'zod-openapi@6.0.3',
];

function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
}

/** Lists the folders of the packages that have code in a source map. */
function listInlinedPackages(mapFile: string): string[] {
  const { sources } = JSON.parse(readFileSync(mapFile, 'utf8')) as { sources: string[] };
  const folders = sources.flatMap((source) => /.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(source)?.[0] ?? []);
  return folders.map((folder) => resolve(dirname(mapFile), folder));
}

test('every bundled package supports the oldest Node, or its version was reviewed', () => {
  const find = (pattern: string): string[] =>
    globSync(pattern, { cwd: ROOT }).map((path) => join(ROOT, path));
  const inlined = find('apps/*/bundle/{,chunks/}*.js.map').flatMap(listInlinedPackages);
  const copied = find('apps/*/bundle/node_modules/{*,@*/*}/package.json').map((file) => dirname(file));
  const packages = [...new Set([...inlined, ...copied])].map(readManifest);
  expect(packages.map(({ name }) => name)).toEqual(expect.arrayContaining(['@nestjs/core', 'lmdb']));

  const oldest = semver.minVersion(readManifest(ROOT).engines?.node ?? '*').version;
  const newer = packages.filter(({ engines }) => !semver.satisfies(oldest, engines?.node ?? '*'));
  expect(newer.map(({ name, version }) => `${name}@${version}`).toSorted()).toEqual(REVIEWED);
});
