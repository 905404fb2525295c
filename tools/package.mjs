// Packs the apps, the public libraries and the internal libraries that these need into dist/packages.
// `npm run package` builds them first.
//
// Each public library also gets a folder with the tarballs of itself and of its ringwatch dependencies. npm
// installs these side by side, so several libraries share one copy of each class. Bundled dependencies would
// be nested copies, which break `instanceof`.
//
// usage: node tools/package.mjs [FOLDER]
import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { addCommonJsBuild } from './commonjs-build.ts';
import { APPS } from './launch/bundles.mjs';
import { toPackedReadme } from './packed-readme.ts';
import { listLibraries } from './services/projects.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const destination = resolve(process.argv[2] ?? join(root, 'dist', 'packages'));

const manifests = new Map();
const folders = new Map();
for (const folder of listLibraries(root).map((path) => join(root, path))) {
  const manifest = readManifest(folder);
  manifests.set(manifest.name, manifest);
  folders.set(manifest.name, folder);
}
const publicLibraries = [...manifests.keys()].filter((name) => manifests.get(name).private !== true);
const packedLibraries = new Set(publicLibraries.flatMap((name) => [...listRequiredPackages(name)]));
// The CLI's package is the root package, `ringwatch`, which also contains the other apps.
const apps = APPS.filter((app) => app !== 'single' && app !== 'cli');

mkdirSync(destination, { recursive: true });
const tarballs = new Map();
const staging = mkdtempSync(join(tmpdir(), 'ringwatch-package-'));
try {
  const libraries = Array.from(packedLibraries, (name) => folders.get(name));
  const unpacked = pack(libraries, staging).map(unpackLibrary);
  const sources = [root, ...apps.map(stageApp), ...unpacked];
  for (const { name, filename, size } of pack(sources, destination)) {
    tarballs.set(name, filename);
    console.log(`${(size / 1e6).toFixed(1).padStart(5)} MB  ${relative('.', join(destination, filename))}`);
  }
  await Promise.all(unpacked.map(stageLibrary));
  pack(unpacked, staging);
  for (const library of publicLibraries) writeLibraryFolder(library);
} finally {
  rmSync(staging, { recursive: true });
}
console.log(`\nInstall a library with: npm install --no-audit ${destination}/LIBRARY/*.tgz`);

function readManifest(folder) {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
}

function pack(sources, target) {
  const args = ['pack', '--json', '--ignore-scripts', '--pack-destination', target, ...sources];
  const output = execFileSync('npm', args, { cwd: root, encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
  return Object.values(JSON.parse(output));
}

/** Unpacks a library, and returns its folder. */
function unpackLibrary({ name, filename }) {
  const folder = join(staging, basename(name));
  mkdirSync(folder);
  execFileSync('tar', ['-xzf', join(staging, filename), '-C', folder, '--strip-components=1']);
  writeReadme(folders.get(name), folder);
  return folder;
}

/** Returns a copy of an app's bundle with its README. In the bundle, a README would cause rebuilds. */
function stageApp(app) {
  const project = join(root, 'apps', app);
  const folder = join(staging, 'apps', app);
  const filter = (path) => basename(path) !== 'node_modules';
  cpSync(join(project, 'bundle'), folder, { recursive: true, filter });
  writeReadme(project, folder);
  return folder;
}

function writeReadme(project, folder) {
  const readme = readFileSync(join(project, 'README.md'), 'utf8');
  const isPacked = (path) => existsSync(join(folder, path));
  writeFileSync(join(folder, 'README.md'), toPackedReadme(readme, relative(root, project), isPacked));
}

/**
 * Adds the CommonJS build to an unpacked library. Its ringwatch dependencies become optional peers, because
 * npm prefetches a regular dependency even if the same command installs its tarball.
 */
async function stageLibrary(folder) {
  const manifest = readManifest(folder);
  for (const [name, version] of Object.entries(manifest.dependencies ?? {})) {
    if (!manifests.has(name)) continue;
    delete manifest.dependencies[name];
    manifest.peerDependencies = { ...manifest.peerDependencies, [name]: version };
    manifest.peerDependenciesMeta = { ...manifest.peerDependenciesMeta, [name]: { optional: true } };
  }
  Object.assign(manifest, await addCommonJsBuild(folder, manifest));
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
}

function writeLibraryFolder(library) {
  const folder = join(destination, basename(library));
  mkdirSync(folder, { recursive: true });
  // `*.tgz` must not match the tarballs of an earlier version.
  const stale = readdirSync(folder).filter((file) => /^ringwatch-.*\.tgz$/.test(file));
  for (const file of stale) rmSync(join(folder, file));
  for (const name of listRequiredPackages(library)) {
    const file = tarballs.get(name);
    copyFileSync(join(staging, file), join(folder, file));
  }
}

/** Returns the names of `library` and of its transitive ringwatch dependencies. */
function listRequiredPackages(library) {
  const names = new Set([library]);
  for (const name of names) {
    for (const dependency of Object.keys(manifests.get(name).dependencies ?? {}))
      if (dependency.startsWith('@ringwatch/')) names.add(dependency);
  }
  return names;
}
