/**
 * `nx run e2e:deploy-guide`: runs the files and commands of docs/operations/deploy.md, unchanged, on the
 * machines that ../machines.sh builds from namespaces, and then the checks of this folder's scripts. It needs
 * root, and the packages in dist/packages. The guide lists what is substituted. `--changes` runs changes.sh
 * on the guide's files instead.
 */
import { ok } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ensureConsul, ensureRedis } from '../../../../../tools/services/index.mjs';
import { ROOT } from '../../system.ts';
import { userEnvironment } from '../installed-package.ts';

const INSTALLATION_SECONDS_MAX = 600;
/** Three failures at the default timing of alerts and messages. */
const FAILURES_SECONDS_MAX = 1_800;
const COMMANDS_MAX = 8;
const APP_TARBALL = /^ringwatch-((agent|broker|config-sync|visualization-gateway)-)?\d/;

function readBlocks(guide: string, language: string): string[] {
  const blocks = Array.from(guide.matchAll(/^```(.*)\n([^]*?)^```$/gm));
  return blocks.filter(([, info]) => info === language).map(([, , code = '']) => code);
}

/** A line may hold only one command, so that the lines count the commands. */
function readCommands(guide: string): string[] {
  const commands = readBlocks(guide, 'sh').flatMap((code) => code.trim().split('\n'));
  for (const command of commands) ok(!/[;|&`(]/.test(command), `more than one command in: ${command}`);
  ok(commands.length <= COMMANDS_MAX, `the guide has ${commands.length} commands, at most ${COMMANDS_MAX}`);
  return commands;
}

/** The first line of each YAML block is a comment with the file's name. */
function writeGuideFiles(guide: string, workstation: string): void {
  for (const code of readBlocks(guide, 'yaml'))
    writeFileSync(join(workstation, code.slice('# '.length, code.indexOf('\n'))), code);
}

const flag = { type: 'boolean', default: false } as const;
const { values } = parseArgs({ options: { 'skip-failures': flag, changes: flag } });
const hasFailures = !values['skip-failures'];
if (process.getuid?.() !== 0) throw new Error('cannot create namespaces: run the trial as root');
// This also puts the programs on the PATH.
for (const { reason } of [await ensureRedis(), await ensureConsul()])
  if (reason !== undefined) throw new Error(reason);
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-deploy-guide-'));
const workstation = join(folder, 'workstation');
const env = {
  ...userEnvironment(),
  npm_config_cache: join(folder, 'npm-cache'),
  npm_config_audit: 'false',
  sources: import.meta.dirname,
};
try {
  mkdirSync(workstation);
  const packages = join(ROOT, 'dist', 'packages');
  for (const name of readdirSync(packages).filter((file) => APP_TARBALL.test(file)))
    cpSync(join(packages, name), join(workstation, name));
  // The namespaces have no route to a registry, so this installation fills the cache for them.
  const tarballs = readdirSync(workstation).map((name) => join(workstation, name));
  execFileSync('npm', ['install', '--prefix', join(folder, 'first'), ...tarballs], { env, stdio: 'inherit' });

  const guide = readFileSync(join(ROOT, 'docs/operations/deploy.md'), 'utf8');
  const commands = readCommands(guide);
  writeGuideFiles(guide, workstation);
  const include = (name: string): string => `source "$sources/${name}.sh"`;
  const before = ['functions', 'prepare'].map(include);
  const after = ['installation', ...(hasFailures ? ['failures'] : []), 'checks'].map(include);
  const options = ['set -euo pipefail', 'shopt -s inherit_errexit'];
  const steps = values.changes ? [include('changes')] : [...commands, ...after];
  writeFileSync(join(folder, 'trial.sh'), [...options, ...before, ...steps, ''].join('\n'));
  const secondsMax = INSTALLATION_SECONDS_MAX + (hasFailures ? FAILURES_SECONDS_MAX : 0);
  const args = [join(import.meta.dirname, '..', 'machines.sh'), folder, process.execPath, String(secondsMax)];
  execFileSync('bash', args, { cwd: folder, env, stdio: 'inherit' });
  if (values.changes) console.log('the changes kept the history and the configuration');
  else console.log(`the guide works as printed, in ${commands.length} commands`);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
