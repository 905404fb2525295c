/** Builds an earlier release from its commit. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ROOT } from '../system.ts';
import { bundleIn } from './network/deployment.ts';
import type { Trial } from './trial.ts';

/** Release 0.5.0. */
const PREVIOUS_COMMIT = 'c207a264';
const APPS = ['broker', 'visualization-gateway', 'config-sync', 'agent', 'cli'];

/** @returns a checkout with the bundles of the previous release. */
export function obtainRelease(trial: Trial, built: string | undefined, commit = PREVIOUS_COMMIT): string {
  if (built === undefined) {
    trial.say(`building release ${commit}`);
    const checkout = join(trial.folder, 'release');
    buildBroker(commit, checkout);
    for (const app of APPS.slice(1)) bundleApp(checkout, app);
    return checkout;
  }
  const checkout = resolve(process.env['INIT_CWD'] ?? '', built);
  const missing = APPS.map((app) => bundleIn(checkout, app)).find((bundle) => !existsSync(bundle));
  if (missing !== undefined)
    throw new Error(`cannot use --release-dir: ${missing} is missing; run "node tools/build.mjs" there`);
  return checkout;
}

/**
 * Unpacks a commit into a new folder, and builds its broker.
 * @returns the path of the program.
 */
export function buildBroker(commit: string, folder: string): string {
  const archive = join(folder, 'source.tar');
  mkdirSync(folder);
  execFileSync('git', ['archive', '--output', archive, commit], { cwd: ROOT });
  runIn(folder, 'tar', '-xf', archive);
  runIn(folder, 'npm', 'ci', '--no-audit', '--no-fund');
  return bundleApp(folder, 'broker');
}

/** @returns the path of the program. */
function bundleApp(checkout: string, app: string): string {
  runIn(checkout, 'node_modules/.bin/nx', 'bundle', app);
  return join(checkout, 'apps', app, 'bundle', 'main.js');
}

function runIn(cwd: string, program: string, ...args: readonly string[]): void {
  execFileSync(program, args, { cwd, stdio: 'ignore', env: { ...process.env, NX_DAEMON: 'false' } });
}
