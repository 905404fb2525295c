// Runs the benchmark NAME, which is a configuration of a project's Nx target `bench`. It prints one JSON line
// per figure to stdout; build output and everything else goes to stderr.
//
// usage: npm run bench -- [--no-build] NAME [ARG ...]
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { listProjects } from './services/projects.mjs';

const EXIT_USAGE = 64;
/** Maps the name in an earlier release to the benchmark that measures the same. */
const ALIASES = new Map([['single', 'memory']]);
const root = dirname(dirname(fileURLToPath(import.meta.url)));
const isBuilt = process.argv[2] === '--no-build';
const [given, ...args] = process.argv.slice(isBuilt ? 3 : 2);
const name = ALIASES.get(given) ?? given;

/** Maps each benchmark name in the workspace to its project. */
function benches() {
  const found = new Map();
  for (const folder of listProjects(root)) {
    const { nx } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));
    for (const bench of Object.keys(nx.targets?.bench?.configurations ?? {})) found.set(bench, nx.name);
  }
  return found;
}

const all = benches();
const names = [...all.keys(), ...ALIASES.keys()];
const usage = `usage: npm run bench -- [--no-build] NAME [ARG ...], one of: ${names.join(', ')}`;
if ([name, ...args].some((arg) => arg === '--help' || arg === '-h')) {
  console.log(usage);
  process.exit(0);
}
const project = all.get(name);
if (project === undefined) {
  console.error(usage);
  process.exit(EXIT_USAGE);
}
// The temporary directory is removed afterwards, even after Ctrl-C, which stops only the benchmark.
const temp = mkdtempSync(join(tmpdir(), 'ringwatch-bench-'));
process.on('SIGINT', () => undefined);
const target = `${project}:bench:${name}`;
const flags = ['--output-style=stream-without-prefixes', ...(isBuilt ? ['--excludeTaskDependencies'] : [])];
const run = spawn('nx', ['run', target, ...flags, '--', ...args], {
  cwd: root,
  stdio: ['ignore', 'pipe', 'inherit'],
  env: { ...process.env, TMPDIR: temp },
});
createInterface({ input: run.stdout }).on('line', (line) => {
  const stream = line.startsWith('{') ? process.stdout : process.stderr;
  stream.write(`${line}\n`);
});
run.on('error', (error) => console.error(`ringwatch: nx: ${error.message}`));
run.on('close', (code) => {
  rmSync(temp, { recursive: true, force: true, maxRetries: 3 });
  process.exitCode = code ?? 1;
});
