// Packs every library and app into dist/packages. `npm run package` builds them first.
//
// usage: node tools/package.mjs [FOLDER]
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { APPS } from './launch/bundles.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const destination = resolve(process.argv[2] ?? join(root, 'dist', 'packages'));

const libraries = readdirSync(join(root, 'libs'))
  .map((name) => join(root, 'libs', name))
  .filter((folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).private !== true);
// The CLI's package is the root package, `ringwatch`, which also contains the other apps.
const apps = APPS.map((app) => (app === 'cli' ? root : join(root, 'apps', app, 'bundle')));

mkdirSync(destination, { recursive: true });
const args = ['pack', '--json', '--ignore-scripts', '--pack-destination', destination, ...apps, ...libraries];
const output = execFileSync('npm', args, { cwd: root, encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
for (const { filename, size } of Object.values(JSON.parse(output)))
  console.log(`${(size / 1e6).toFixed(1).padStart(5)} MB  ${relative('.', join(destination, filename))}`);
