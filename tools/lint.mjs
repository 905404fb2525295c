// Runs static checks in parallel, prints their output, and fails if any check fails.
//
// usage: node tools/lint.mjs [PROJECT_FOLDER]; default: the whole workspace.
import { spawn } from 'node:child_process';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { GO_TOOL_ENV } from './go-tools.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const WORKSPACE_RULES = [
  ['node', 'tools/tidy/main.ts'],
  ['node', 'tools/boundaries.ts'],
  ['node', 'tools/sync-references.mjs', '--check'],
  ['node', 'tools/generate.mjs', '--check'],
];

/** The project `tools` also checks the files outside all projects, and the rules that span projects. */
function selectChecks(folder) {
  if (folder === undefined) return [...fileChecks('.'), ...WORKSPACE_RULES];
  if (folder !== 'tools') return fileChecks(folder);
  return [...fileChecks('.', ['apps/**', 'libs/**', 'tools/services/**']), ...WORKSPACE_RULES];
}

function fileChecks(folder, excluded = []) {
  const ignored = excluded.map((glob) => `--ignore-pattern=${glob}`);
  return [
    ['oxlint', '--type-aware', '--deny-warnings', ...ignored, folder],
    ['oxfmt', '--check', folder, ...excluded.map((glob) => `!${glob}`)],
  ];
}

/** Resolves with whether the command succeeded; its output is printed in one piece. */
function run([command, ...args]) {
  return new Promise((resolve) => {
    const child = spawn(command, args, { cwd: root, env: { ...process.env, ...GO_TOOL_ENV } });
    let output = '';
    child.stdout.on('data', (chunk) => (output += chunk));
    child.stderr.on('data', (chunk) => (output += chunk));
    child.on('error', (error) => (output += error.message));
    child.on('close', (code) => {
      if (code !== 0 || output.length < 2_000)
        process.stdout.write(`\n> ${command} ${args.join(' ')}\n${output}`);
      resolve(code === 0);
    });
  });
}

const checks = selectChecks(process.argv[2]);
const results = await Promise.all(checks.map(run));
const failed = checks.filter((_, at) => !results[at]);
for (const part of failed) console.error(`lint: ${part.join(' ')} failed`);
process.exit(failed.length === 0 ? 0 : 1);
