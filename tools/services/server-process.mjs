// A server process for tests: started on a free port with a fresh data directory, and stopped by PID.
//
// 1. `startProcess` resolves only after the server's probe succeeds.
// 2. No server outlives this process: any that still runs at exit is killed.
// 3. `stop` removes a directory that was created here, and keeps one that the caller supplied.
import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { rmSync } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

const READY_TIMEOUT_MS = 15_000;
const PROBE_INTERVAL_MS = 20;
const STOP_TIMEOUT_MS = 5_000;
const OUTPUT_LINES_KEPT = 20;

/** Cleanup functions that run when this process exits. */
const atExit = new Set();
process.once('exit', () => {
  for (const end of atExit) end();
});

/** Below the ephemeral port range. */
const PORT_MIN = 11_000;
const PORT_MAX = 19_999;
/**
 * Each process reserves its own block of ports by listening on the first one. A restarted server therefore
 * finds its port free, even while other processes allocate ports.
 */
const PART = 300;
const PARTS = (PORT_MAX + 1 - PORT_MIN) / PART;
let ownPart;
/** Wraps around, so a port is reused only after all others. */
let next = randomInt(PART);

/**
 * Returns a free loopback port. It is outside the ephemeral range, so a stopped server can bind it again.
 * @throws if all ports are in use.
 */
export async function freePort() {
  const first = await (ownPart ??= takePart());
  for (let tries = 0; tries < PART; tries++) {
    const port = first + (next++ % PART);
    const server = await listenOn(port);
    if (server !== undefined) return new Promise((resolve) => server.close(() => resolve(port)));
  }
  throw new Error(`no port from ${first} to ${first + PART - 1} is free`);
}

/** Reserves a block of ports for this process's lifetime and returns its first port. */
async function takePart() {
  const from = randomInt(PARTS);
  for (let i = 0; i < PARTS; i++) {
    const first = PORT_MIN + ((from + i) % PARTS) * PART;
    const server = await listenOn(first);
    if (server === undefined) continue;
    server.unref();
    return first;
  }
  throw new Error(`other processes hold all ports from ${PORT_MIN} to ${PORT_MAX}`);
}

/** Undefined when the port is taken. */
function listenOn(port) {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.on('error', () => resolve(undefined));
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}

/** The folder that the caller gave, or a fresh one that `stop` removes. */
export async function dataFolder(given, name) {
  if (given !== undefined) {
    await mkdir(given, { recursive: true });
    return { path: given, fresh: false };
  }
  return { path: await mkdtemp(join(tmpdir(), `ringwatch-${name}-`)), fresh: true };
}

/**
 * Starts `path args` and waits until `probe()` resolves to true.
 * @returns `{ pid, kill(), pause(), resume(), stop() }`; `kill` and `stop` wait for the process to exit.
 * @throws with the server's last output if it exits early or is not ready in time.
 */
export async function startProcess({ path, args, probe, folder, readyMs = READY_TIMEOUT_MS }) {
  const child = spawn(path, args, { cwd: folder.path, stdio: ['ignore', 'pipe', 'pipe'] });
  const output = [];
  const keep = (chunk) => {
    output.push(...String(chunk).split('\n').filter(Boolean));
    output.splice(0, output.length - OUTPUT_LINES_KEPT);
  };
  child.stdout.on('data', keep);
  child.stderr.on('data', keep);
  const gone = new Promise((resolve) => {
    child.once('error', (error) => resolve(keep(error.message)));
    child.once('exit', resolve);
  });
  let ended = false;
  const killAtExit = () => {
    child.kill('SIGKILL');
    if (folder.fresh) rmSync(folder.path, { recursive: true, force: true });
  };
  atExit.add(killAtExit);
  void gone.then(() => (ended = true));

  const end = async (signal) => {
    child.kill(signal);
    child.kill('SIGCONT'); // A paused server would not see the signal.
    const timer = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
    await gone;
    clearTimeout(timer);
    atExit.delete(killAtExit);
  };
  const stop = async () => {
    await end('SIGTERM');
    if (folder.fresh) await rm(folder.path, { recursive: true, force: true });
  };

  const deadlineMs = Date.now() + readyMs;
  while (!(await probe().catch(() => false))) {
    if (ended || Date.now() > deadlineMs) {
      await stop();
      throw new Error(`${path} ${ended ? 'exited' : 'is not ready'}: ${output.slice(-5).join(' | ')}`);
    }
    await delay(PROBE_INTERVAL_MS);
  }
  return {
    pid: child.pid,
    kill: () => end('SIGKILL'),
    pause: () => child.kill('SIGSTOP'),
    resume: () => child.kill('SIGCONT'),
    stop,
  };
}
