// Installs the workspace's dependencies. It runs before anything is installed, so it needs only Node.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { lock } from '../lock.mjs';

/** Override the settings that an outer npm passes down, as during `npm install --global --omit=dev URL`. */
const NPM_CI = [
  'ci',
  '--global=false',
  '--include=dev',
  '--include=optional',
  '--ignore-scripts',
  '--dry-run=false',
];

/**
 * Brings node_modules to the state of the lockfile; a stamp makes the usual case a single hash. If several
 * processes start at once, the first installs and the rest wait, because npm empties node_modules first.
 */
export function installIfStale(root) {
  const stampFile = join(root, 'node_modules', '.install-stamp');
  const stamp = createHash('sha256')
    .update(readFileSync(join(root, 'package-lock.json')))
    .digest('hex');
  const isFresh = () => existsSync(stampFile) && readFileSync(stampFile, 'utf8') === stamp;
  if (isFresh()) return;
  const unlock = lock(join(root, '.install-lock'));
  if (isFresh()) return unlock();
  console.error('ringwatch: installing dependencies (once per lockfile) …');
  const args = [...NPM_CI, `--prefix=${root}`, '--loglevel=error', '--no-audit', '--no-fund'];
  const npm = spawnSync('npm', args, { cwd: root, stdio: ['ignore', 2, 2] });
  if (npm.status === 0) writeFileSync(stampFile, stamp);
  unlock();
  if (npm.status === 0) return;
  console.error(`ringwatch: npm ci failed (${npm.status ?? npm.signal ?? npm.error?.message})`);
  process.exit(npm.status ?? 1);
}

/** Puts the workspace's programs, such as `nx` and `tsc`, first in PATH. */
export function useWorkspacePrograms(root) {
  process.env.PATH = `${join(root, 'node_modules', '.bin')}${delimiter}${process.env.PATH ?? ''}`;
}
