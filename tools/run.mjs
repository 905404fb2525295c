// Runs a command of this workspace, after installing dependencies if the lockfile changed.
//
// usage: node tools/run.mjs COMMAND [ARG ...]
//
// 1. It depends only on Node, because it runs before anything is installed. An old Node must be able to parse
//    and link it, to reach the version check.
// 2. It never leaves a child behind: it forwards SIGINT, SIGTERM and SIGHUP, and exits with the child's code.
//    When npm runs it and is killed, so that no signal arrives, the child gets SIGTERM.
// 3. `--help` of our own scripts does not wait for an installation.
import './launch/require-node.mjs';
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { installIfStale, useWorkspacePrograms } from './launch/install.mjs';

const PARENT_CHECK_MS = 500;
const HELP = ['--help', '-h'];
/** Runs as long as the system does, so it runs in this process and not in an idle child. */
const LONG_LIVED = 'tools/start.mjs';
const root = dirname(dirname(fileURLToPath(import.meta.url)));
const parent = process.ppid;

async function run([command, ...args]) {
  if (command === undefined) {
    console.error('usage: node tools/run.mjs COMMAND [ARG ...]');
    process.exit(64);
  }
  useWorkspacePrograms(root);
  if (command === 'node' && args[0] === LONG_LIVED) {
    process.argv.splice(1, Infinity, join(root, LONG_LIVED), ...args.slice(1));
    await import(pathToFileURL(join(root, LONG_LIVED)).href);
    return;
  }
  const child = spawn(command, args, { cwd: root, stdio: 'inherit' });
  onNpmExit(() => child.kill('SIGTERM'));
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
  child.on('error', (error) => {
    console.error(`ringwatch: ${command}: ${error.message}`);
    process.exit(127);
  });
  child.on('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal]));
}

/** Any parent but npm may leave this process running on purpose. */
function onNpmExit(stop) {
  if (process.env.npm_lifecycle_event === undefined) return;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    stop();
  }, PARENT_CHECK_MS);
  timer.unref();
}

/** True for `node tools/NAME.mjs … --help`: these scripts print their usage without any package. */
function asksForHelp([command, script = '', ...args]) {
  return command === 'node' && /^tools\/[\w/-]+\.mjs$/.test(script) && args.some((arg) => HELP.includes(arg));
}

if (process.platform !== 'linux') {
  console.error(`ringwatch needs Linux, and this is ${process.platform}: use a Linux container or VM`);
  process.exit(1);
}
const command = process.argv.slice(2);
if (!asksForHelp(command)) {
  installIfStale(root);
  // The compile cache saves a quarter of the CPU time that an app needs to start.
  process.env.NODE_COMPILE_CACHE ??= join(root, 'node_modules', '.cache', 'compiled');
}
await run(command);
