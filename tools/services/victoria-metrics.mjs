// A real VictoriaMetrics for the benchmarks that compare ringwatch with it.
import { findProgram } from './find-program.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

const PROBE_TIMEOUT_MS = 1_000;

/**
 * Starts a single-node VictoriaMetrics with default settings.
 * @param options.folder a data directory that `stop` keeps; default a fresh one
 * @returns `{ url, port, pid, stop(), kill(), pause(), resume() }`, or `{ reason }` if it is unavailable
 */
export async function startVictoriaMetrics({ args = [], folder } = {}) {
  const program = await findProgram('victoria-metrics');
  if (program.reason !== undefined) return program;
  const data = await dataFolder(folder, 'victoria-metrics');
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const server = await startProcess({
    path: program.path,
    folder: data,
    args: [
      `-storageDataPath=${data.path}`,
      `-httpListenAddr=127.0.0.1:${port}`,
      '-loggerLevel=WARN',
      ...args,
    ],
    probe: async () => (await fetch(`${url}/health`, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) })).ok,
  });
  return { url, port, ...server };
}
