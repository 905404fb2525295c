// A real vmalert, the rule evaluator of VictoriaMetrics, as a client of a Prometheus API.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findProgram } from './find-program.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

const PROBE_TIMEOUT_MS = 1_000;

/**
 * Starts a vmalert that evaluates the rule `groups` against `datasourceUrl` and sends no notifications.
 * @returns `{ url, port, pid, stop(), kill(), pause(), resume() }`, or `{ reason }` if it is unavailable
 */
export async function startVmalert({ datasourceUrl, groups }) {
  const program = await findProgram('victoria-metrics');
  if (program.reason !== undefined) return program;
  const data = await dataFolder(undefined, 'vmalert');
  const rules = join(data.path, 'rules.yml');
  await writeFile(rules, JSON.stringify({ groups })); // JSON is valid YAML.
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const server = await startProcess({
    path: program.paths.vmalert,
    folder: data,
    args: [
      `-rule=${rules}`,
      `-datasource.url=${datasourceUrl}`,
      `-httpListenAddr=127.0.0.1:${port}`,
      '-notifier.blackhole',
      '-loggerLevel=WARN',
    ],
    probe: async () => (await fetch(`${url}/health`, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) })).ok,
  });
  return { url, port, ...server };
}
