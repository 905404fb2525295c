// Runs the app in the current directory, and rebuilds and restarts it when a bundled source file changes.
// The build goes to dist/serve, because a system started by `npm start` may run from the app's `bundle`.
//
// usage: nx serve APP [-- FLAG ...]
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { basename, join, resolve } from 'node:path';
import { watch } from 'rolldown';
import { loadConfig } from 'rolldown/config';

/** Changes within this interval, as from a formatter or a checkout, cause one build. */
const BUILD_DELAY_MS = 100;

const app = basename(process.cwd());
const folder = join(import.meta.dirname, '..', 'dist', 'serve', app);
let server;
let isClosing = false;

function startServer() {
  if (isClosing) return;
  console.error(`serve: starting ${app}`);
  const child = spawn(process.execPath, [join(folder, 'main.js'), ...process.argv.slice(2)], {
    stdio: 'inherit',
  });
  child.once('exit', (code, signal) => {
    server = undefined;
    if (!child.killed) console.error(`serve: ${app} exited with ${code ?? signal}; waiting for a change`);
  });
  server = child;
}

/** The wait is bounded, because a server kills itself after its shutdown deadline. */
async function stopServer() {
  if (server === undefined) return;
  server.kill('SIGTERM');
  await once(server, 'exit');
}

async function close() {
  isClosing = true;
  await stopServer();
  process.exit(0);
}

/** @type {import('rolldown').RolldownOptions} */
const config = await loadConfig(resolve('rolldown.config.ts'));
const watcher = watch({
  ...config,
  // The server stops after the sources have compiled, and before its files are replaced.
  plugins: [config.plugins, { name: 'stop-server', renderStart: stopServer }],
  output: [config.output].flat().map((output) => ({ ...output, dir: folder })),
  watch: { buildDelay: BUILD_DELAY_MS },
});
watcher.on('event', async (event) => {
  if (event.code === 'BUNDLE_END') startServer();
  if (event.code === 'ERROR')
    console.error(`serve: cannot build ${app}; waiting for a change\n${event.error.message}`);
  await event.result?.close();
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => void close());
