import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { findLibrary, listProjects, projectOf } from './projects.mjs';

const PROJECTS = ['libs/open', 'libs/internal/testing', 'libs/internal/storage/disk', 'apps/server'];
const MANIFESTS = PROJECTS.map((folder) => `${folder}/package.json`);

function createCheckout(files: readonly string[]): string {
  const root = mkdtempSync(join(tmpdir(), 'ringwatch-projects-'));
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), '');
  }
  return root;
}

test('projects are listed at every level, without leftover folders and nested packages', () => {
  const others = ['libs/README.md', 'libs/disk/dist/index.js', 'libs/internal/testing/testdata/package.json'];
  expect(listProjects(createCheckout([...MANIFESTS, ...others]))).toEqual(PROJECTS);
});

test.each(['libs/disk', 'libs/internal/storage/disk'])('a library in %s is found by its name', (folder) => {
  const root = createCheckout([`${folder}/package.json`]);
  expect(findLibrary(root, 'disk')).toBe(folder);
  expect(() => findLibrary(root, 'storage')).toThrow('cannot find the library "storage"');
});

test.each(PROJECTS)('%s is the project of its own files', (folder) => {
  expect(projectOf(folder)).toBe(folder);
  expect(projectOf(`${folder}/src/read/index.ts`)).toBe(folder);
});
