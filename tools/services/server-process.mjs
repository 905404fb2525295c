// One server process of a test: started on a free port with data in a fresh folder, stopped by its pid.
//
// 1. `start` resolves only when the server answers its probe.
// 2. No server outlives this process: what still runs at exit is killed.
// 3. A folder that was made here is removed by `stop`; a folder that the caller gave is the caller's.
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

/** Ends what still runs when this process does. */
const atExit = new Set();
process.once('exit', () => {
  for (const end of atExit) end();
});

/** Below the ports that systems choose from by themselves. */
const PORT_MIN = 11_000;
const PORT_MAX = 19_999;
/**
 * Each process has a part of them to itself: one that restarts a server finds its port as it was, although
 * others look for ports at the same time. It holds the part by listening on the first of them.
 */
const PART = 300;
const PARTS = (PORT_MAX + 1 - PORT_MIN) / PART;
let ownPart;
/** Goes round: a port is handed out again when all others have been. */
let next = randomInt(PART);

/**
 * A port of the loopback interface that nothing listens on. No connection is given it by the system, so a
 * server that was stopped can have it again.
 * @throws when all are taken.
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

/** The first port of a part that is this process's until it ends. */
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
 * Runs `path args` until `probe()` resolves true; `libraries` is a folder of shared libraries that it needs.
 * @returns `{ pid, kill(), pause(), resume(), stop() }`; all but pause and resume wait until the process is
 *   gone.
 * @throws with the server's last output when it ends early or does not answer in time.
 */
export async function startProcess({ path, args, probe, folder, libraries }) {
  const env = { ...process.env, ...(libraries && { LD_LIBRARY_PATH: libraries }) };
  const child = spawn(path, args, { cwd: folder.path, env, stdio: ['ignore', 'pipe', 'pipe'] });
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

  const deadlineMs = Date.now() + READY_TIMEOUT_MS;
  while (!(await probe().catch(() => false))) {
    if (ended || Date.now() > deadlineMs) {
      await stop();
      throw new Error(`${path} ${ended ? 'ended' : 'does not answer'}: ${output.slice(-5).join(' | ')}`);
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
