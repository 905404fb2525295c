// Rebuilds the apps' bundles only when they are stale. Nx would rewrite them at every start, which would
// replace the files of a system that already runs from this checkout.
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lock } from '../lock.mjs';

/** All apps that have a bundle. They share one stamp file, so they are built together. */
export const APPS = ['config-sync', 'broker', 'visualization-gateway', 'agent', 'single', 'cli'];
/** The inputs of the bundles, relative to the root. */
const SOURCES = [
  'apps',
  'libs',
  'docker/systemd',
  'package-lock.json',
  'nx.json',
  'tsconfig.base.json',
  'rolldown.shared.ts',
  'tools/launch/require-node.mjs',
];
/** The files and directories of a project that are generated or are not inputs of a bundle. */
const OTHER_NAMES = ['node_modules', 'dist', 'bundle', 'out-tsc', 'test-results', 'bench', 'README.md'];

/**
 * Builds the bundles of `apps` unless they are up to date. Before a build, calls `onBuild` with whether
 * bundles already exist. Only one of several concurrent processes builds. Rejects with the output of a failed
 * build.
 */
export async function updateBundles(root, apps, onBuild) {
  const stamp = join(root, 'node_modules', '.bundle-stamp');
  const areBuilt = () => apps.every((app) => existsSync(join(root, 'apps', app, 'bundle', 'main.js')));
  const areCurrent = () => areBuilt() && existsSync(stamp) && !hasNewer(root, stamp);
  if (areCurrent()) return;
  const unlock = lock(join(root, 'node_modules', '.bundle-lock'));
  try {
    if (areCurrent()) return;
    onBuild(areBuilt());
    // The stamp has the build's start time, so that a change during the build counts as newer.
    writeFileSync(`${stamp}.next`, '');
    await build(root, apps);
    renameSync(`${stamp}.next`, stamp);
  } finally {
    unlock();
  }
}

/**
 * True if a source file or source directory changed after `stamp`. It runs `find`, because scanning a
 * thousand files in this long-lived process would hold 10 MB for its lifetime.
 */
function hasNewer(root, stamp) {
  const others = OTHER_NAMES.flatMap((name) => ['-name', name, '-o']).slice(0, -1);
  const sources = ['(', '-type', 'f', '-o', '-path', '*/src*', ')'];
  const newer = ['(', ...others, ')', '-prune', '-o', ...sources, '-newer', stamp, '-print', '-quit'];
  return execFileSync('find', [...SOURCES, ...newer], { cwd: root }).length > 0;
}

async function build(root, apps) {
  const args = ['run-many', '-t', 'bundle', '-p', apps.join(','), '--output-style=static'];
  const nx = spawn('nx', args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [nx.stdout, nx.stderr]) stream.on('data', (chunk) => (output += chunk));
  const code = await new Promise((done) => nx.on('error', done).on('close', done));
  if (code !== 0) throw new Error(output);
}
