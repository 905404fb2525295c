/**
 * Counts the built-in alerts about this machine, with the default launcher, while it compiles the libraries
 * in a loop. Pending alerts are printed too. The run fails if an alert fires that the load does not explain.
 *
 * usage: npm run bench -- quiet-host [--minutes 30]
 */
import { execFile } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { listLibraries } from '../../../tools/services/projects.mjs';
import { listRules } from '../src/alerts/alert-history.ts';
import { launch } from '../src/launcher.ts';
import { ROOT } from '../src/system.ts';

const POLL_MS = 5_000;
/** A build that keeps every core busy raises these alerts rightly. */
const TRUE_LOAD = new Set(['HostCpuSaturated', 'HostOverloaded']);
/** Without `--force`, every build after the first would do nothing. */
const BUILD = ['--build', '--force', ...listLibraries(ROOT).map((folder) => `${folder}/tsconfig.build.json`)];

const { values: flags } = parseArgs({ options: { minutes: { type: 'string', default: '30' } } });
const minutes = Number(flags.minutes);
if (!(minutes > 0)) throw new Error('usage: npm run bench -- quiet-host [--minutes N]');

function print(name: string, value: number, unit: string, more: object = {}): void {
  console.log(JSON.stringify({ bench: 'quiet-host', name, value, unit, minutes, ...more }));
}

const system = await launch();
const endMs = performance.now() + minutes * 60_000;
/** The names of the rules that had an alert, by its state. */
const seen = { pending: new Set<string>(), firing: new Set<string>() };

async function build(): Promise<number> {
  let builds = 0;
  for (; performance.now() < endMs; builds++)
    await promisify(execFile)(`${ROOT}/node_modules/.bin/tsc`, BUILD, { cwd: ROOT });
  return builds;
}

async function watch(): Promise<void> {
  while (performance.now() < endMs) {
    await delay(POLL_MS);
    const rules = (await listRules(`${system.url}prometheus`)).filter(({ name }) => name.startsWith('Host'));
    for (const { name, health, lastError, alerts } of rules) {
      if (health === 'err') console.error(`quiet-host: ${name} failed: ${lastError}`);
      for (const { state } of alerts.filter(({ labels }) => labels['synthetic'] !== 'true'))
        seen[state === 'firing' ? 'firing' : 'pending'].add(name);
    }
  }
}

try {
  const [builds] = await Promise.all([build(), watch()]);
  const unexplained = [...seen.firing].filter((name) => !TRUE_LOAD.has(name));
  const explained = [...seen.firing].filter((name) => TRUE_LOAD.has(name));
  print('builds', builds, 'builds');
  print('rules with a pending alert', seen.pending.size, 'rules', { rules: [...seen.pending] });
  print('rules that fired for true load', explained.length, 'rules', { rules: explained });
  print('other rules that fired', unexplained.length, 'rules', { rules: unexplained });
  if (unexplained.length > 0) process.exitCode = 1;
} finally {
  await system.stop();
}
