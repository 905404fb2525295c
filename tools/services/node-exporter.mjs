// A real node exporter, for the test and the benchmark that compare the agent with it.
import { findProgram, readVersion } from './find-program.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

/**
 * Starts node exporter with its default collectors.
 * @returns `{ url, port, pid, version, stop(), kill(), pause(), resume() }`, or `{ reason }`
 */
export async function startNodeExporter({ args = [] } = {}) {
  const { path, reason } = await findProgram('node-exporter');
  if (reason !== undefined) return { reason };
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const server = await startProcess({
    path,
    folder: await dataFolder(undefined, 'node-exporter'),
    args: [`--web.listen-address=127.0.0.1:${port}`, '--log.level=error', ...args],
    probe: async () => (await fetch(url, { signal: AbortSignal.timeout(1_000) })).ok,
  });
  return { url, port, version: readVersion('node-exporter', path), ...server };
}
