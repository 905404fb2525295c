// Runs everything that CI runs, in phases, and ends with the line `N passed, N failed, N skipped`.
//
// usage: node tools/test.mjs [--full] [--affected BASE] [PHASE ...]
//
// With --affected, only projects that differ from the commit BASE and their dependents are tested.
// Lint always checks everything.
//
// 1. Counts come from each suite's JSON report. A phase that fails without a report counts as one failure.
// 2. The summary shows each phase's duration. Duration never fails a run.
// 3. Redis and Consul are started once for all suites, and stopped by PID.
// 4. Nothing is rerun: a crashed worker fails the run.
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs, stripVTControlCharacters } from 'node:util';
import { affectedSubjects } from './e2e-subjects.mjs';
import {
  ensureAlertmanager,
  ensureChromium,
  ensurePrometheusPrograms,
  ensureOldestNode,
  ensureStrace,
  startServices,
} from './services/index.mjs';

const USAGE = `usage: npm test -- [--affected BASE] [PHASE ...]

Runs what CI runs and ends in "N passed, N failed". Phases: static unit contracts simulation benches e2e;
default all. With --affected, only projects that differ from the commit BASE, or depend on such, are tested.

npm run test:full adds the slow specs, and the phases mutants, reference and chaos.`;
const EXIT_USAGE = 64;

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const { options, wanted } = readArguments();
const scope = options.affected === undefined ? ['run-many'] : ['affected', `--base=${options.affected}`];
/** Only the first stage writes build outputs. Nx would otherwise restore them while specs run them. */
const NO_BUILD = '--excludeTaskDependencies';
const nx = (targets) => ['nx', ...scope, '-t', ...targets, NO_BUILD, '--output-style=static'];
const BUILD = { name: 'build', commands: [['node', 'tools/build.mjs']] };

const STATIC = {
  name: 'static',
  commands: [['nx', 'run', 'tools:lint'], nx(['typecheck'])],
};
const UNIT = { name: 'unit', commands: [nx(['test'])], report: 'unit' };
const CONTRACTS = { name: 'contracts', commands: [nx(['contract'])], report: 'contract' };
const SIMULATION = { name: 'simulation', commands: [nx(['simulation'])], report: 'simulation' };
const BENCHES = {
  name: 'benches',
  commands: [
    ['node', 'tools/bench.mjs', '--no-build', 'hash-ring', '20000'],
    ['node', 'tools/bench.mjs', '--no-build', 'block', '20'],
    ['node', 'tools/bench.mjs', '--no-build', 'chunk', '20'],
    ['node', 'tools/bench.mjs', '--no-build', 'wal', '20', '8'],
    ['node', 'tools/bench.mjs', '--no-build', 'ingest', '10', '1', 'transport,memory,embedded,round-trip'],
    ['node', 'tools/bench.mjs', '--no-build', 'peer-transport', '50', '1'],
    ['node', 'tools/bench.mjs', '--no-build', 'raft-core', '20000'],
    ['node', 'tools/bench.mjs', '--no-build', 'beside-etcd', '300', '1', 'stream'],
  ],
};
const E2E = { name: 'e2e', commands: e2eCommands(), report: 'e2e' };
const LONG_TRIALS = [
  { name: 'mutants', commands: [nx(['mutants', 'soak-mutants'])] },
  { name: 'reference', commands: [['nx', 'run', 'e2e:reference', NO_BUILD]] },
  { name: 'chaos', commands: [['nx', 'run', 'e2e:chaos', NO_BUILD]] },
];
/**
 * Stages run in sequence, and the lanes of a stage run concurrently, because contract specs mostly wait.
 * Servers and other programs are installed and started during the first stage, which needs none.
 */
const STAGES = [
  [[BUILD, STATIC]],
  [
    [UNIT, BENCHES],
    [CONTRACTS, SIMULATION],
  ],
  [[E2E]],
  [options.full ? LONG_TRIALS : []],
];
const PHASES = STAGES.flat(2);
const SLOWEST_FILES = 20;
const EXCERPT_LINES = 12;
const EXCERPT_COLUMNS = 300;
const unknown = wanted.filter((phase) => !PHASES.some(({ name }) => name === phase));
if (unknown.length > 0) refuse(`unknown phase ${unknown.join(', ')}`);

function readArguments() {
  try {
    const flags = {
      full: { type: 'boolean' },
      affected: { type: 'string' },
      help: { type: 'boolean', short: 'h' },
    };
    const { values, positionals } = parseArgs({ allowPositionals: true, options: flags });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    return { options: values, wanted: positionals };
  } catch (error) {
    return refuse(error.message);
  }
}

/** All subjects share one Vitest run, which overlaps their waiting times. */
function e2eCommands() {
  const command = ['nx', 'run', 'e2e:e2e', NO_BUILD, '--output-style=static'];
  if (options.affected === undefined) return [command];
  const read = (program, ...args) => execFileSync(program, args, { cwd: root, encoding: 'utf8' });
  const projects = JSON.parse(
    read('nx', 'show', 'projects', '--affected', `--base=${options.affected}`, '--json'),
  );
  const files =
    read('git', 'diff', '--name-only', options.affected) +
    read('git', 'ls-files', '-o', '--exclude-standard');
  const folders = affectedSubjects(projects, files.split('\n')).map((subject) => `src/${subject}/`);
  return folders.length === 0 ? [] : [[...command, '--', ...folders]];
}

function refuse(message) {
  console.error(`ringwatch: ${message}\n${USAGE}`);
  process.exit(EXIT_USAGE);
}

/** Passed, failed and skipped, summed over phases. */
const totals = { passed: 0, failed: 0, skipped: 0 };
const summary = [];
const durations = [];
/** Failures, repeated at the end of the output where they are easy to find. */
const failures = [];

/** Runs a command and resolves to its exit code. */
function run([command, ...args], env) {
  console.log(`\n> ${command} ${args.join(' ')}`);
  return new Promise((resolve) => {
    const child = spawn(command, args, { cwd: root, stdio: ['ignore', 'inherit', 'inherit'], env });
    child.on('error', () => resolve(127));
    child.on('close', (code) => resolve(code ?? 1));
  });
}

/** The report files that a phase may write, one per project. */
function reportFiles(suite) {
  const folders = ['libs', 'apps'].flatMap((group) =>
    readdirSync(join(root, group)).map((name) => join(root, group, name)),
  );
  return [...folders, join(root, 'tools')].map((folder) => join(folder, 'test-results', `${suite}.json`));
}

function readReports(suite) {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  for (const file of reportFiles(suite).filter(existsSync)) {
    const outside = file.replace('.json', '.errors.txt');
    if (existsSync(outside))
      failures.push(`${relative(root, file)}: outside of tests\n${excerpt(readFileSync(outside, 'utf8'))}`);
    const report = JSON.parse(readFileSync(file, 'utf8'));
    for (const { name, status, message, assertionResults, startTime, endTime } of report.testResults) {
      durations.push({ path: relative(root, name), seconds: (endTime - startTime) / 1_000 });
      const failed = assertionResults.filter((test) => test.status === 'failed');
      for (const { fullName, failureMessages } of failed)
        failures.push(`${relative(root, name)}: ${fullName}\n${excerpt(failureMessages.join('\n'))}`);
      const open = assertionResults.filter((test) => test.status === 'pending');
      if (open.length > 0)
        failures.push(`${relative(root, name)}: ${open.length} did not finish, first "${open[0].fullName}"`);
      if (status === 'failed' && failed.length === 0) failures.push(`${relative(root, name)}: ${message}`);
    }
    counts.passed += report.numPassedTests;
    counts.failed += report.numFailedTests;
    counts.skipped += report.numPendingTests + report.numTodoTests;
    // A suite that breaks before its first test counts as one failure.
    if (report.numFailedTests === 0 && !report.success) counts.failed += 1;
  }
  return counts;
}

function printSlowestFiles() {
  const slowest = durations.toSorted((a, b) => b.seconds - a.seconds).slice(0, SLOWEST_FILES);
  if (slowest.length > 0) console.log('\nSlowest files:');
  for (const { path, seconds } of slowest) console.log(`${seconds.toFixed(0).padStart(5)} s  ${path}`);
}

/** Returns the first lines of a failure, indented. The full text appears earlier, in the suite's output. */
function excerpt(message) {
  const lines = stripVTControlCharacters(message).split('\n').slice(0, EXCERPT_LINES);
  return lines.map((line) => `    ${line.slice(0, EXCERPT_COLUMNS)}`).join('\n');
}

function note(name, counts, seconds) {
  for (const key of Object.keys(totals)) totals[key] += counts[key];
  const { passed, failed, skipped } = counts;
  const took = `${seconds.toFixed(0)} s`;
  summary.push(`${name.padEnd(12)} ${passed} passed, ${failed} failed, ${skipped} skipped (${took})`);
}

async function runPhase({ name, commands, report }, env) {
  if (report !== undefined) for (const file of reportFiles(report)) rmSync(file, { force: true });
  const startedMs = performance.now();
  let exitCode = 0;
  const counts = { passed: 0, failed: 0, skipped: 0 };
  for (const command of commands) {
    const code = await run(command, env);
    exitCode ||= code;
    if (report === undefined) counts[code === 0 ? 'passed' : 'failed'] += 1;
  }
  if (report !== undefined) Object.assign(counts, readReports(report));
  if (exitCode !== 0) failures.push(`${name}: a command exited with ${exitCode}`);
  if (exitCode !== 0 && counts.failed === 0) counts.failed = 1;
  note(name, counts, (performance.now() - startedMs) / 1_000);
}

async function runLane(phases, env) {
  for (const phase of phases)
    if (phase === BUILD || wanted.length === 0 || wanted.includes(phase.name)) await runPhase(phase, env);
}

function runTurn(lanes) {
  return Promise.all(lanes.map((lane) => runLane(lane, env)));
}

/** Starts Redis and Consul and tells the suites where they are; CI fails without them. */
async function openServices() {
  const fromMs = performance.now();
  services = await startServices();
  // If these programs are unavailable, the tests that need them report the reason.
  if (wanted.length === 0)
    for (const ensure of [
      ensureChromium,
      ensureStrace,
      ensureOldestNode,
      ensurePrometheusPrograms,
      ensureAlertmanager,
    ])
      await ensure();
  const { redisUrl, consulUrl, reasons } = services;
  if (redisUrl !== undefined) env.RINGWATCH_TEST_REDIS_URL = redisUrl;
  if (consulUrl !== undefined) env.RINGWATCH_TEST_CONSUL_URL = consulUrl;
  const isMissing = redisUrl === undefined || consulUrl === undefined;
  const failed = isMissing && process.env.CI === 'true' ? 1 : 0;
  for (const reason of reasons) {
    console.error(`services: ${reason}`);
    if (process.env.CI === 'true') failures.push(`services: ${reason}`);
  }
  const counts = { passed: isMissing ? 0 : 1, failed, skipped: isMissing ? 1 - failed : 0 };
  note('services', counts, (performance.now() - fromMs) / 1_000);
}

const env = { ...process.env };
if (options.full) env.FULL_TESTS = 'true';
let services;
try {
  const [first, ...others] = STAGES;
  await Promise.all([openServices(), runTurn(first)]);
  for (const turn of others) await runTurn(turn);
} finally {
  await services?.stop();
}
printSlowestFiles();
for (const failure of failures) console.log(`FAILED ${failure}`);
console.log(`\n${summary.join('\n')}`);
const skipped = totals.skipped > 0 ? `, ${totals.skipped} skipped` : '';
console.log(`${totals.passed} passed, ${totals.failed} failed${skipped}`);
process.exitCode = totals.failed === 0 ? 0 : 1;
