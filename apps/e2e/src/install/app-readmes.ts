/**
 * Runs the READMEs of the three servers as printed. Each system has a loopback address of its own, so the
 * default ports are free. Only that address and those of Redis and Consul are replaced.
 */
import { randomInt } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { startConsul, startRedis } from '../../../../tools/services/index.mjs';
import { listBlocks, runExamples, Shell, splitCommands } from '../manual/run-page.ts';
import { required } from '../required-server.ts';
import { appMain } from '../system.ts';

export const SERVERS = ['config-sync', 'broker', 'visualization-gateway'] as const;
export const STORES = ['the embedded stores', 'Redis and Consul'] as const;
export const WAIT = { timeout: 90_000, interval: 250 };

const RINGWATCH = `"${process.execPath}" "${appMain('cli')}" --broker 127.0.0.1:7101`;
/** The alerts that other tests cause when they saturate the machine. */
const OVERLOAD = /^Ringwatch(RuleEvaluationsMissed|AcknowledgementsSlow|QueriesSlow):/;
const RULES = 'groups: [{ name: g, interval: 5s, rules: [{ alert: Imported, expr: vector(1) }] }]';

export interface ReadmeSystem extends AsyncDisposable {
  readonly shell: Shell;
  /** Replaces the addresses of a README with those of this system. */
  readonly localise: (text: string) => string;
}

/** @param folder has a folder with a README for each server. */
export function readReadmes(folder: string): string[] {
  return SERVERS.map((app) => readFileSync(join(folder, app, 'README.md'), 'utf8'));
}

/** Returns the one block that all READMEs print under `heading`. */
export function readSharedBlock(readmes: readonly string[], heading: string): string {
  const [first = '', ...others] = readmes.map((readme) => listBlocks(readSection(readme, heading))[0]?.code);
  expect(first).not.toBe('');
  for (const other of others) expect(other).toBe(first);
  return first;
}

/** @param programs the folder of the programs that `npx` runs. */
export async function startSystem(
  readmes: readonly string[],
  stores: (typeof STORES)[number],
  programs: string,
): Promise<ReadmeSystem> {
  await using stack = new AsyncDisposableStack();
  const host = `127.${randomInt(1, 255)}.${randomInt(1, 255)}.1`;
  const servers = stores === 'Redis and Consul' ? await startServers(stack) : undefined;
  const consulUrl = servers?.consulUrl ?? `http://${host}:7201`;
  const localise = (text: string): string =>
    text
      .replaceAll(/127\.0\.0\.1(?=:7\d{3}\b)/g, host)
      .replaceAll('http://127.0.0.1:8500', consulUrl)
      .replaceAll('redis://127.0.0.1:6379', servers?.redisUrl ?? '');
  // The last three variables undo the set-up of the system tests.
  const env = {
    RINGWATCH_LISTEN: host,
    RINGWATCH_SELF_REPORT_INTERVAL_MS: '15000',
    RINGWATCH_ALERT_SERIES: 'true',
    RINGWATCH_EVALUATE_RULES: 'true',
  };
  const shell = stack.use(new Shell(env, programs));
  const commands = splitCommands(localise(readSharedBlock(readmes, `Start on ${stores}`)));
  const [configSync = '', broker = '', gateway = ''] = commands;
  expect(commands).toHaveLength(SERVERS.length);
  shell.startServer(configSync);
  shell.startServer(broker);
  await shell.serversListening();
  // Until a broker is registered, the gateway would try 127.0.0.1, which is not this system's address.
  const listBrokers = (): Promise<string> =>
    shell.run(`curl ${consulUrl}/v1/health/service/ringwatch-broker`);
  await vi.waitFor(async () => expect(await listBrokers()).toContain(host), WAIT);
  shell.startServer(gateway);
  await shell.serversListening();
  const owned = stack.move();
  return { shell, localise, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}

/**
 * Runs each README's examples, among which are the change of a setting and a rule that fires.
 * @returns the number of outputs that were compared, for each README.
 */
export async function tryExamples(readmes: readonly string[], system: ReadmeSystem): Promise<number[]> {
  const counts: number[] = [];
  for (const readme of readmes)
    counts.push(await runExamples(system.shell, system.localise(readSection(readme, 'Try it'))));
  return counts;
}

/** Runs the commands that need all three servers, with no address but the broker's. */
export async function tryCommands({ shell, localise }: ReadmeSystem): Promise<void> {
  const run = (code: string): Promise<string> => shell.run(localise(code));
  const ringwatch = (args: string): Promise<string> => run(`${RINGWATCH} ${args}`);
  const expectSoon = (code: string, text: string): Promise<void> =>
    vi.waitFor(async () => expect(await run(code)).toContain(text), WAIT);

  await expectSoon('curl http://127.0.0.1:7201/api/v1/consumers', '"role":"gateway"');
  const output = await ringwatch('config set brokers/settings limits.metricsPerReportMax=1 --wait');
  expect(output).toContain('2 of 2 live consumers current');
  const report = JSON.stringify({ hostId: 'web-2', timestamp: Date.now() / 1_000, metrics: { a: 1, b: 2 } });
  const sending = run(`curl http://127.0.0.1:7101/api/v1/reports --json '${report}'`);
  await expect(sending).rejects.toThrow('too_many_metrics');
  await ringwatch('config rollback brokers/settings');

  writeFileSync(join(shell.directory, 'rules.yml'), RULES);
  await ringwatch('rules import rules.yml');
  await expectSoon('curl http://127.0.0.1:7301/prometheus/api/v1/alerts', '"alertname":"Imported"');

  writeFileSync(join(shell.directory, 'queues.json'), '{ "title": "Queues", "rows": [{ "panels": [] }] }');
  await ringwatch('dashboards import queues.json --key queues');
  await expectSoon('curl http://127.0.0.1:7301/api/v1/dashboards', 'Queues');
}

/** Returns the problems and warnings of `ringwatch health`, except those about this machine's load. */
export async function listFindings({ shell, localise }: ReadmeSystem): Promise<string[]> {
  const output = await shell.run(localise(`${RINGWATCH} --json health --gateway 127.0.0.1:7301 || true`));
  const { problems, warnings } = JSON.parse(output) as { problems: string[]; warnings: string[] };
  return [...problems, ...warnings].filter((finding) => !OVERLOAD.test(finding));
}

async function startServers(stack: AsyncDisposableStack): Promise<{ redisUrl: string; consulUrl: string }> {
  const redis = stack.adopt(await required(startRedis({ durable: true })), (server) => server.stop());
  const consul = stack.adopt(await required(startConsul()), (server) => server.stop());
  return { redisUrl: redis.url, consulUrl: consul.url };
}

function readSection(readme: string, heading: string): string {
  return readme.split(/^## /m).find((section) => section.startsWith(`${heading}\n`)) ?? '';
}
