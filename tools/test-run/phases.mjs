// The phases of `npm test`. A phase has a `name` and `steps`.
// A step has a `command`, and may add variables in `env`. A Vitest step also has a `suite`, the `folders` of
// its specs, and the path of its `report`. A step that `hasParts` records its own progress for `--resume`. A
// step runs in its `cwd`, or else in the workspace. A step that `yields` has the lowest CPU priority.
import { availableParallelism } from 'node:os';
import { GO_TOOL_ENV } from '../go-tools.mjs';

/** Only the first stage writes build outputs. Nx would otherwise restore them while specs run them. */
const NX_FLAGS = ['--excludeTaskDependencies', '--output-style=static'];
const VITEST = 'node_modules/vitest/vitest.mjs';
/** Every worker that starts servers reserves one of 30 port blocks. */
const CORES = Math.min(availableParallelism(), 8);
/** Contract specs mostly wait for their servers, and some unit specs wait for sockets and processes. */
const WORKERS = { unit: CORES + 1, contract: 3, simulation: 2 };
const BENCHES = [
  'hash-ring 20000',
  'block 20',
  'chunk 20',
  'wal 20 8',
  'ingest 10 1 transport,memory,embedded,round-trip',
  'peer-transport 50 1',
  'raft-core 20000',
];
const CURRENT_SERVERS = ['node', 'tools/redis-versions.mjs', 'redis', 'valkey'];

/** It runs first, whichever phases are selected. */
export const BUILD = commandPhase('build', ['node', 'tools/build.mjs']);

/** Returns stages, which run in sequence. A stage has lanes of phases, and its lanes run concurrently. */
export function planStages({ nxScope, folders, e2eFolders, subjects, shard }, isFull) {
  const nx = (...targets) => ['nx', ...nxScope, '-t', ...targets, ...NX_FLAGS];
  const unit = { name: 'unit', steps: vitestSteps('unit', folders) };
  const contracts = { name: 'contracts', steps: vitestSteps('contract', folders) };
  const simulation = { name: 'simulation', steps: vitestSteps('simulation', folders) };
  const benches = BENCHES.map((args) => ['node', 'tools/bench.mjs', '--no-build', ...args.split(' ')]);
  const mutants = folders.length === 0 ? [] : [nx('mutants', 'soak-mutants')];
  const fullOnly = [
    commandPhase('benches', ...(subjects === undefined ? benches : [])),
    commandPhase('servers', ...(subjects === undefined ? [CURRENT_SERVERS] : [])),
    commandPhase('mutants', ...mutants),
    trialPhase('reference', subjects),
    trialPhase('chaos', subjects),
  ];
  const staticSteps = [{ command: ['node', 'tools/lint.mjs'] }, ...typeCheckSteps(folders)];
  // The static checks have no timeouts, so they can use the CPU time in which the specs wait.
  const staticLane = [{ name: 'static', steps: staticSteps.map((step) => ({ ...step, yields: !isFull })) }];
  return [
    // The full suite takes hours, so it reports static errors first.
    [isFull ? staticLane : []],
    [[unit, simulation], [contracts], isFull ? [] : staticLane],
    [[{ name: 'e2e', steps: e2eSteps(e2eFolders, shard) }]],
    [isFull ? fullOnly : []],
  ];
}

function commandPhase(name, ...commands) {
  return { name, steps: commands.map((command) => ({ command })) };
}

/** All projects share one compiler. Further checkers would each resolve a project's common types again. */
function typeCheckSteps(folders) {
  const command = ['tsc', '-b', '--checkers', '1', ...folders];
  return folders.length === 0 ? [] : [{ command, env: GO_TOOL_ENV }];
}

/** A long trial belongs to the subject of the same name. */
function trialPhase(name, subjects = [name]) {
  const command = ['nx', 'run', `e2e:${name}`, '--excludeTaskDependencies'];
  return { name, steps: subjects.includes(name) ? [{ command, hasParts: name === 'chaos' }] : [] };
}

/** All projects share one Vitest run. */
function vitestSteps(suite, folders) {
  if (folders.length === 0) return [];
  const report = `test-results/${suite}.json`;
  const flags = [`--mode=${suite}`, `--maxWorkers=${WORKERS[suite]}`];
  const filters = folders.map((folder) => `${folder}/`);
  const command = ['node', VITEST, 'run', ...flags, ...filters];
  return [{ suite, folders, report, command, hasParts: true }];
}

/** All subjects share one Vitest run, which overlaps their waiting times. */
function e2eSteps(e2eFolders, shard) {
  if (e2eFolders.length === 0) return [];
  const cwd = 'apps/e2e';
  const flags = ['--mode=e2e'];
  if (shard !== undefined) flags.push(`--shard=${shard}`);
  const command = ['vitest', 'run', ...flags, ...e2eFolders.map((folder) => `${folder}/`)];
  const folders = e2eFolders.map((folder) => `${cwd}/${folder}`);
  return [{ suite: 'e2e', folders, report: `${cwd}/test-results/e2e.json`, command, cwd, hasParts: true }];
}
