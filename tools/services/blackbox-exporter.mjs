// A real blackbox exporter, for the tests that compare the agent's checks with it.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findProgram, readVersion } from './find-program.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

/**
 * Starts blackbox exporter with the `modules` of its configuration file.
 * @returns `{ url, port, pid, version, stop(), kill(), pause(), resume() }`, or `{ reason }`
 */
export async function startBlackboxExporter({ modules }) {
  const { path, reason } = await findProgram('blackbox-exporter');
  if (reason !== undefined) return { reason };
  const folder = await dataFolder(undefined, 'blackbox-exporter');
  const file = join(folder.path, 'blackbox.yml');
  await writeFile(file, JSON.stringify({ modules })); // JSON is valid YAML.
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const server = await startProcess({
    path,
    folder,
    args: [`--config.file=${file}`, `--web.listen-address=127.0.0.1:${port}`, '--log.level=error'],
    probe: async () => (await fetch(`${url}/-/healthy`, { signal: AbortSignal.timeout(1_000) })).ok,
  });
  return { url, port, version: readVersion('blackbox-exporter', path), ...server };
}
