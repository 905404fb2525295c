// The quick check before a commit: lint, types and unit tests of the projects that a change affects.
import { execFileSync, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const USAGE = `usage: npm run check -- [BASE]

Lints the changed files, and runs the type checker and the unit tests of the changed projects and their
dependents. Changes are counted from the commit BASE; the default is the upstream branch, or else main.`;
const LINTED = /\.(ts|tsx|mjs)$/;
const root = fileURLToPath(new URL('..', import.meta.url));

function readBase() {
  try {
    const options = { help: { type: 'boolean', short: 'h' } };
    const { values, positionals } = parseArgs({ allowPositionals: true, options });
    if (!values.help) return git('merge-base', 'HEAD', positionals[0] ?? defaultBase())[0];
    console.log(USAGE);
    return process.exit(0);
  } catch (error) {
    console.error(`ringwatch: ${error.message}\n${USAGE}`);
    return process.exit(64);
  }
}

function defaultBase() {
  const branch = git('rev-parse', '--symbolic-full-name', 'HEAD')[0];
  return git('for-each-ref', '--format=%(upstream)', branch)[0] ?? 'main';
}

/** Runs git and returns its output lines. */
function git(...args) {
  const output = execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' });
  return output.split('\n').filter((line) => line !== '');
}

/** Resolves with true when the command succeeded. */
function run([command, ...args]) {
  return new Promise((resolve) => {
    const child = spawn(command, args, { cwd: root, stdio: ['ignore', 'inherit', 'inherit'] });
    child.on('error', () => resolve(false)).on('close', (code) => resolve(code === 0));
  });
}

const base = readBase();
const changed = [...git('diff', '--name-only', base), ...git('ls-files', '--others', '--exclude-standard')];
if (changed.length === 0) {
  console.log(`check: nothing has changed since ${base.slice(0, 7)}`);
  process.exit(0);
}
const present = changed.filter((path) => existsSync(join(root, path)));
const code = present.filter((path) => LINTED.test(path));
const commands = [
  ['nx', 'affected', `--base=${base}`, '-t', 'typecheck', 'test', '--output-style=static'],
  ['node', 'tools/tidy/main.ts'],
  ['node', 'tools/sync-references.mjs', '--check'],
];
const lenient = '--no-error-on-unmatched-pattern';
if (present.length > 0) commands.push(['oxfmt', '--check', lenient, ...present]);
if (code.length > 0) commands.push(['oxlint', '--type-aware', '--deny-warnings', lenient, ...code]);

const results = await Promise.all(commands.map(run));
const failed = commands.filter((_, i) => !results[i]).map((command) => command.slice(0, 2).join(' '));
console.log(failed.length === 0 ? 'check: passed' : `check: failed: ${failed.join(', ')}`);
process.exitCode = failed.length === 0 ? 0 : 1;
