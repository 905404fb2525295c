import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { listProjects } from './services/projects.mjs';

interface Manifest {
  readonly version: string;
  readonly workspaces?: readonly string[];
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
}

const root = join(import.meta.dirname, '..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const readManifest = (folder: string): Manifest => JSON.parse(read(join(folder, 'package.json'))) as Manifest;
const { version, workspaces = [] } = readManifest('');
const manifestGlobs = workspaces.map((glob) => `${glob}/package.json`);
const folders = ['', ...globSync(manifestGlobs, { cwd: root }).map((path) => dirname(path))];

/** Lists the version of a package and the versions that it requires of other workspace packages. */
function listVersions(manifest: Manifest): string[] {
  const required = { ...manifest.dependencies, ...manifest.devDependencies, ...manifest.peerDependencies };
  const local = Object.entries(required).filter(([name]) => name.startsWith('@ringwatch/'));
  return [manifest.version, ...local.map(([, range]) => range)];
}

test('every package has and requires the version of the workspace, also in the lockfile', () => {
  const { packages } = JSON.parse(read('package-lock.json')) as { packages: Record<string, Manifest> };
  for (const folder of folders) {
    const versions = [readManifest(folder), packages[folder] as Manifest].flatMap(listVersions);
    expect(new Set(versions), `versions in ./${folder}`).toEqual(new Set([version]));
  }
});

test('the changelog starts with the version of the workspace', () => {
  expect(/^## (\S+)/m.exec(read('CHANGELOG.md'))?.[1]).toBe(version);
});

test('no page names a tarball, image or package by a version that a release would outdate', () => {
  const readmes = listProjects(root).map((folder) => `${folder}/README.md`);
  const pages = globSync(['README.md', 'docs/**/*.md', ...readmes], { cwd: root });
  const versioned = /\d\.\d+\.\d+\.tgz|newTag: \d|"@ringwatch\/[\w-]+": "\d/;
  expect(pages.filter((page) => versioned.test(read(page)))).toEqual([]);
});

test('the Helm chart has the version of the workspace', () => {
  const versions = read('docker/chart/Chart.yaml').match(/(?<=^(version|appVersion): ).*/gm);
  expect(versions, 'run node tools/kubernetes-manifests.ts').toEqual([version, version]);
});
