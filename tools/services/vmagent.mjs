// A real vmagent, the scraper of VictoriaMetrics, as a remote write sender.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findProgram } from './find-program.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

const PROBE_TIMEOUT_MS = 1_000;

/**
 * Starts a vmagent. `configuration` is the text of a prometheus.yml, and `flags` name the remote write URL.
 * @returns `{ url, port, pid, stop(), kill(), pause(), resume() }`, or `{ reason }` if it is unavailable
 */
export async function startVmagent({ configuration, flags }) {
  const program = await findProgram('victoria-metrics');
  if (program.reason !== undefined) return program;
  const data = await dataFolder(undefined, 'vmagent');
  const file = join(data.path, 'prometheus.yml');
  await writeFile(file, configuration);
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const server = await startProcess({
    path: program.paths.vmagent,
    folder: data,
    args: [
      `-promscrape.config=${file}`,
      ...flags,
      `-remoteWrite.tmpDataPath=${join(data.path, 'queue')}`,
      `-httpListenAddr=127.0.0.1:${port}`,
      '-loggerLevel=WARN',
    ],
    probe: async () => (await fetch(`${url}/health`, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) })).ok,
  });
  return { url, port, ...server };
}
