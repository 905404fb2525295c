/**
 * `nx run e2e:deploy-guide`: runs the commands of docs/operations/deploy.md, unchanged, on three machines
 * that machines.sh builds from namespaces, and then the checks of checks.sh. It needs root, and the packages
 * in dist/packages. The guide lists what is substituted.
 */
import { partialDeepStrictEqual } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../system.ts';
import { userEnvironment } from '../installed-package.ts';

const TRIAL_SECONDS_MAX = 600;

/** Joins the guide's `sh` blocks. The block before the `json output` block writes to `output.json`. */
function scriptOf(guide: string): { script: string; expected: unknown } {
  const blocks = Array.from(guide.matchAll(/^```(.*)\n([^]*?)^```$/gm), ([, info, code = '']) => ({
    info,
    code,
  }));
  const commands = blocks.map(({ info, code }, i) => {
    if (info !== 'sh') return '';
    return blocks[i + 1]?.info === 'json output' ? `{\n${code}} > output.json\n` : code;
  });
  const expected: unknown = JSON.parse(blocks.find(({ info }) => info === 'json output')?.code ?? '');
  return { script: commands.join(''), expected };
}

if (process.getuid?.() !== 0) throw new Error('cannot create namespaces: run the trial as root');
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-deploy-guide-'));
const workstation = join(folder, 'workstation');
const env = { ...userEnvironment(), npm_config_cache: join(folder, 'npm-cache'), npm_config_audit: 'false' };
try {
  mkdirSync(workstation);
  const packages = join(ROOT, 'dist', 'packages');
  for (const name of readdirSync(packages).filter((file) => /^ringwatch-(agent-)?\d/.test(file)))
    cpSync(join(packages, name), join(workstation, name));
  // The namespaces have no route to a registry, so this installation fills the cache for them.
  const tarballs = readdirSync(workstation).map((name) => join(workstation, name));
  execFileSync('npm', ['install', '--prefix', join(folder, 'first'), ...tarballs], { env, stdio: 'inherit' });

  const { script, expected } = scriptOf(readFileSync(join(ROOT, 'docs/operations/deploy.md'), 'utf8'));
  const checks = readFileSync(join(import.meta.dirname, 'checks.sh'), 'utf8');
  writeFileSync(join(folder, 'trial.sh'), `set -euo pipefail\n${script}${checks}`);
  const args = [
    join(import.meta.dirname, 'machines.sh'),
    folder,
    process.execPath,
    String(TRIAL_SECONDS_MAX),
  ];
  execFileSync('bash', args, { cwd: folder, env, stdio: 'inherit' });
  partialDeepStrictEqual(JSON.parse(readFileSync(join(workstation, 'output.json'), 'utf8')), expected);
  console.log('the guide works as printed');
} finally {
  rmSync(folder, { recursive: true, force: true });
}
