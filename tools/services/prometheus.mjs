// A real Prometheus 3, for the tests and benchmarks that compare ringwatch with it.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findProgram } from './find-program.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

const PROBE_TIMEOUT_MS = 1_000;

/**
 * Starts a Prometheus in `options.folder`, or in a fresh directory. It accepts remote writes.
 * @param options `configuration` is the text of prometheus.yml. By default nothing is scraped.
 *   `files` has the texts of further files in its folder, by name.
 * @returns `{ url, port, pid, stop(), kill(), pause(), resume() }`, or `{ reason }` if it is unavailable
 */
export async function startPrometheus(options = {}) {
  const program = await findProgram('prometheus');
  if (program.reason !== undefined) return program;
  const data = await dataFolder(options.folder, 'prometheus');
  const configuration = join(data.path, 'prometheus.yml');
  await writeFile(configuration, options.configuration ?? '');
  for (const [name, text] of Object.entries(options.files ?? {}))
    await writeFile(join(data.path, name), text);
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const server = await startProcess({
    path: program.path,
    folder: data,
    args: [
      `--config.file=${configuration}`,
      `--storage.tsdb.path=${join(data.path, 'data')}`,
      `--web.listen-address=127.0.0.1:${port}`,
      '--web.enable-remote-write-receiver',
      '--log.level=warn',
      ...(options.args ?? []),
    ],
    probe: async () => (await fetch(`${url}/-/ready`, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) })).ok,
  });
  return { url, port, ...server };
}
