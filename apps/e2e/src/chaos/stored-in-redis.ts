/** Looks up reports in Redis with redis-cli, using the keys in docs/reference/redis-keys.md. */
import { spawn } from 'node:child_process';
import { isDeepStrictEqual } from 'node:util';
import type { Found } from '../durability/report-history.ts';
import { KEYS, valuesOf, type ReportKey } from '../durability/report-source.ts';

/** Runs `commands` and resolves to one output line per command. */
export async function redisCli(port: number, commands: readonly string[]): Promise<string[]> {
  const client = spawn('redis-cli', ['-p', String(port)], { stdio: ['pipe', 'pipe', 'inherit'] });
  const chunks: Buffer[] = [];
  client.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
  const ended = new Promise((resolve, reject) => {
    client.on('error', reject);
    client.on('close', resolve);
  });
  client.stdin.end(`${commands.join('\n')}\n`);
  await ended;
  // An error takes two lines.
  const output = Buffer.concat(chunks)
    .toString()
    .replace(/^([A-Z]+ .*)\n\n/gm, '$1\n');
  return output.split('\n').slice(0, -1);
}

/** Counts the `reports` that are missing or altered on every Redis in `ports`. */
export async function checkRedis(reports: readonly ReportKey[], ...ports: readonly number[]): Promise<Found> {
  const commands = commandsFor(reports, (hostId) => hostId);
  return found(reports, await Promise.all(ports.map((port) => redisCli(port, commands))));
}

/** Like {@link checkRedis}, for a Redis Cluster whose primaries each hold a share of the reports. */
export async function checkCluster(ports: readonly number[], reports: readonly ReportKey[]): Promise<Found> {
  const commands = commandsFor(reports, (hostId) => `{${hostId}}`);
  return found(reports, await Promise.all(ports.map((port) => redisCli(port, commands))));
}

function commandsFor(reports: readonly ReportKey[], nameOf: (hostId: string) => string): string[] {
  return reports.map(({ hostId, timestamp }) => `HGET monitor:metrics:${nameOf(hostId)}:${timestamp} data`);
}

function found(reports: readonly ReportKey[], answers: readonly (readonly string[])[]): Found {
  const missing = reports.filter((key, i) => !answers.some((lines) => isReport(lines[i], key))).length;
  return { checked: reports.length, missing };
}

function isReport(json: string | undefined, key: ReportKey): boolean {
  if (json === undefined || !json.startsWith('{')) return false;
  const { hostId, timestamp, metrics } = JSON.parse(json) as ReportKey & { metrics: Record<string, number> };
  const values = valuesOf(key);
  const expected = Object.fromEntries(KEYS.map((name, i) => [name, values.readDoubleLE(i * 8)]));
  return isDeepStrictEqual({ hostId, timestamp, metrics }, { ...key, metrics: expected });
}
