// Runs everything that CI runs, in phases, and ends with the line `N passed, N failed`.
//
// 1. Counts come from each suite's JSON report. A command that fails without a failed test counts as one
//    failure.
// 2. The summary shows each phase's duration. Duration never fails a run.
// 3. Redis and Consul are started once for all suites, and stopped by PID.
// 4. Nothing is rerun: a crashed worker fails the run.
import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { startServices } from './services/index.mjs';
import { neededPrograms, providePrograms } from './services/program-tags.mjs';
import { BUILD, planStages } from './test-run/phases.mjs';
import * as progress from './services/test-progress.mjs';
import { readReport } from './test-run/report.mjs';
import { listSubjects, selectScope, selectSubjects } from './test-run/scope.mjs';
import { formatPhase, mergeResults, printSummary } from './test-run/summary.mjs';

const USAGE = `usage: npm test -- [--affected BASE | --subject NAME ...] [--shard I/N] [--resume] [PHASE ...]

Runs what CI runs and ends in "N passed, N failed". Phases: static unit contracts simulation e2e;
default all. With --affected, only projects that differ from the commit BASE, and their dependents, are
tested. --subject selects a project or a folder of apps/e2e/src, and may be repeated. --resume omits what
has passed since the last run without it. --shard selects one of N parts of the phase e2e.

npm run test:full adds the slow specs, and the phases benches, servers, mutants, reference and chaos.`;
const EXIT_USAGE = 64;
const LINE_CHARS_MAX = 150;
const WHOLE_STEP = 'step';

const finished = [];
let services;

function readArguments() {
  try {
    const flags = {
      full: { type: 'boolean' },
      affected: { type: 'string' },
      subject: { type: 'string', multiple: true },
      shard: { type: 'string' },
      resume: { type: 'boolean' },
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

function refuse(message) {
  console.error(`ringwatch: ${message}\n${USAGE}`);
  process.exit(EXIT_USAGE);
}

/** Runs a command and resolves to its exit code or signal. */
function run({ command: [command, ...args], env: variables, cwd, yields }) {
  const line = [command, ...args].join(' ');
  console.log(`\n> ${line.length > LINE_CHARS_MAX ? `${line.slice(0, LINE_CHARS_MAX)} …` : line}`);
  return new Promise((resolve) => {
    const env = { ...process.env, ...variables };
    const child = spawn(command, args, { cwd, env, stdio: ['ignore', 'inherit', 'inherit'] });
    if (yields && child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_LOW);
    child.on('error', () => resolve(127));
    child.on('close', (code, signal) => resolve(code ?? signal));
  });
}

async function runStep(step) {
  const { command, report } = step;
  if (report !== undefined) rmSync(report, { force: true });
  const exit = await run(step);
  const result = report === undefined ? { passed: exit === 0 ? 1 : 0, failures: [] } : readReport(report);
  if (exit !== 0 && result.failures.length === 0)
    result.failures.push(`${command.join(' ')} exited with ${exit}`);
  return result;
}

/** Runs the parts of a step that have not passed yet. The result also counts the other parts. */
async function resumeStep(step) {
  const file = progress.progressFile(progressFolder, step.command);
  const parts = progress.readPassed(file);
  const whole = parts.find(({ name }) => name === WHOLE_STEP);
  if (whole !== undefined) return whole;
  const variables = step.hasParts ? { [progress.PROGRESS_VARIABLE]: file } : {};
  const rest = await runStep({ ...step, env: { ...step.env, ...variables } });
  const result = step.report === undefined ? rest : mergeResults([...parts, rest]);
  const { passed, skipped, failures } = result;
  if (failures.length === 0) progress.recordPassed({ name: WHOLE_STEP, passed, skipped }, file);
  return result;
}

async function runPhase({ steps }) {
  const results = [];
  for (const step of steps) results.push(await resumeStep(step));
  return results;
}

/** Adds the results and the duration of `work` to the summary. */
async function record(name, work) {
  const startedMs = performance.now();
  const result = mergeResults(await work());
  const phase = { ...result, name, seconds: (performance.now() - startedMs) / 1_000 };
  finished.push(phase);
  console.log(`finished ${formatPhase(phase)}`);
}

async function runLane(phases) {
  for (const phase of phases) await record(phase.name, () => runPhase(phase));
}

/** Provides the programs and shared servers that `phases` need. A missing program is a failure only in CI. */
async function preparePrograms(phases) {
  const tagged = phases
    .flatMap(({ steps }) => steps)
    .flatMap(({ suite, folders = [] }) => folders.flatMap((folder) => neededPrograms(folder, suite)));
  const names = [...new Set(tagged)];
  const missing = await providePrograms(names);
  services = await startServices(names);
  if (services.redisUrl !== undefined) process.env.RINGWATCH_TEST_REDIS_URL = services.redisUrl;
  if (services.consulUrl !== undefined) process.env.RINGWATCH_TEST_CONSUL_URL = services.consulUrl;
  const reasons = [...new Set([...missing, ...services.reasons])];
  return [process.env.CI === 'true' ? { failures: reasons } : { skipReasons: reasons }];
}

function readScope({ affected, subject: subjects }) {
  if (subjects === undefined) return selectScope(affected);
  if (affected !== undefined) refuse('cannot combine --affected with --subject: pass one of them');
  const known = listSubjects();
  const wrong = subjects.filter((name) => !known.includes(name));
  if (wrong.length > 0) refuse(`unknown subject ${wrong.join(', ')}: expected one of ${known.join(', ')}`);
  return selectSubjects(subjects);
}

const { options, wanted } = readArguments();
process.chdir(dirname(import.meta.dirname));
// Nx sets FORCE_COLOR. With both variables, every child process would print a warning.
delete process.env.NO_COLOR;
if (options.full) process.env.FULL_TESTS = 'true';
const [, shardIndex, shardCount] = /^([1-9]\d*)\/(\d+)$/.exec(options.shard ?? '1/1') ?? [];
if (!(Number(shardIndex) <= Number(shardCount)))
  refuse(`invalid shard ${options.shard}: write I/N, such as 1/3`);
const stages = planStages({ ...readScope(options), shard: options.shard }, options.full);
const unknown = wanted.filter((name) => !stages.flat(2).some((phase) => phase.name === name));
if (unknown.length > 0) refuse(`unknown phase ${unknown.join(', ')}`);
const isWanted = ({ name, steps }) => steps.length > 0 && (wanted.length === 0 || wanted.includes(name));
const progressFolder = `test-results/progress-${process.env.FULL_TESTS === 'true' ? 'full' : 'quick'}`;
if (!options.resume) progress.resetProgress(progressFolder);
else if (!progress.canResume(progressFolder))
  refuse('cannot resume: no earlier run tested the current sources; run without --resume');

try {
  await Promise.all([
    record(BUILD.name, () => Promise.all(BUILD.steps.map(runStep))),
    record('programs', () => preparePrograms(stages.flat(2).filter(isWanted))),
  ]);
  for (const lanes of stages) await Promise.all(lanes.map((lane) => runLane(lane.filter(isWanted))));
} finally {
  await services?.stop();
}
printSummary(finished);
process.exitCode = finished.some(({ failures }) => failures.length > 0) ? 1 : 0;
