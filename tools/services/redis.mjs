// A real Redis for tests.
import { connect } from 'node:net';
import { join } from 'node:path';
import { findProgram } from './find-program.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

const PROBE_TIMEOUT_MS = 1_000;

/**
 * Starts a Redis.
 * @param options.port the port, for a restart on the same address; default a free port
 * @param options.folder a data directory that `stop` keeps; default a fresh one
 * @param options.durable persists data across restarts (AOF, every write synced); default false
 * @param options.args extra arguments for redis-server
 * @param options.under a wrapper command that keeps the server as its own process, such as `strace -D`
 * @param options.program `valkey-8.0` or `redis-6.0`; default the installed Redis
 * @returns `{ url, port, folder, pid, stop(), kill(), pause(), resume() }`, or `{ reason }` if redis-server
 * is unavailable
 */
export async function startRedis({
  port,
  folder,
  durable = false,
  args = [],
  under = [],
  program: name,
} = {}) {
  const program = await findProgram(name ?? 'redis');
  if (program.reason !== undefined) return program;
  const data = await dataFolder(folder, 'redis');
  const at = port ?? (await freePort());
  const persistence = durable ? ['--appendonly', 'yes', '--appendfsync', 'always'] : ['--appendonly', 'no'];
  const [path, ...wrapped] = [...under, program.path];
  const server = await startProcess({
    path,
    folder: data,
    args: [
      ...wrapped,
      '--port',
      String(at),
      '--bind',
      '127.0.0.1',
      '--dir',
      data.path,
      '--save',
      '',
      ...persistence,
      ...args,
    ],
    probe: () => answersPing(at),
  });
  return { url: `redis://127.0.0.1:${at}`, port: at, folder: data.path, ...server };
}

/**
 * Returns the settings that make a Redis or Sentinel also serve TLS on `port` and require a client
 * certificate.
 * @param folder the output directory of `ringwatch certs issue`
 */
export function redisTlsSettings(port, folder) {
  return Object.entries({
    'tls-port': String(port),
    'tls-ca-cert-file': join(folder, 'ca.pem'),
    'tls-cert-file': join(folder, 'certificate.pem'),
    'tls-key-file': join(folder, 'key.pem'),
  });
}

/** True when the server on `port` answers PONG or NOAUTH. A server that still loads answers LOADING. */
function answersPing(port) {
  return new Promise((resolve) => {
    const socket = connect({ port, host: '127.0.0.1', timeout: PROBE_TIMEOUT_MS });
    const done = (answer) => {
      socket.destroy();
      resolve(answer);
    };
    socket.on('connect', () => socket.write('PING\r\n'));
    socket.on('data', (chunk) => done(/^(\+PONG|-NOAUTH)/.test(String(chunk))));
    socket.on('timeout', () => done(false));
    socket.on('error', () => done(false));
  });
}
