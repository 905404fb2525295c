/**
 * Rotates all credentials under load: the CA key, every certificate and every token. Each process runs on its
 * own simulated machine, and no client may see a failure.
 *
 * 1. A certificate's files are replaced one by one, so slowly that every process sees them mismatched.
 * 2. No request fails, over gRPC with a certificate or token, or over HTTPS.
 * 3. A revoked token is rejected. A WebSocket closes only for that reason, and resumes with the new token.
 * 4. The agent's report of every second is stored.
 * 5. Processes find each other and their settings through config-sync, which authenticates their
 * certificates.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ChildApp } from '@ringwatch/testing';
import { CERTIFICATE_FILES, type Role } from '@ringwatch/tls';
import { certificateFlags, certifyAll, replaceAuthority, TAKEN_MS, uncertifyAll } from '../certified.ts';
import { CLIENT_CERTIFICATES, CLIENT_TOKEN_FILE } from '../client-credentials.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { BrokerNetwork } from '../cluster/broker-network.ts';
import { loadOf } from '../cluster/client-load.ts';
import { appMain } from '../system.ts';
import { QUICK } from './clusters.ts';
import { Asking, askOnce, Watching, type Endpoint } from './https-clients.ts';
import { RotatedRules } from './rotated-rules.ts';
import type { Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';

const BROKERS = 3;
const OTHERS = ['visualization-gateway', 'config-sync', 'agent'] as const;
const ROLES: Readonly<Record<(typeof OTHERS)[number], Role>> = {
  'visualization-gateway': 'gateway',
  'config-sync': 'config-sync',
  agent: 'agent',
};
const PER_SECOND = 1_000;
/** A process checks its files every second, and logs a mismatch on the second check. */
const BETWEEN_FILES_MS = 3_000;
/** The agent reports on every full second. */
const AGENT_HOST = 'renewed';
const HOUR_MS = 3_600_000;
const STORED_WITHIN_MS = 5_000;

/** The processes that clients query. The last two are given as URLs. */
interface Started {
  readonly cluster: BrokerCluster;
  readonly gateway: string;
  readonly sync: string;
}

export const renewal: Scenario = {
  rounds: 3,
  stores: ['embedded'],
  needsRoot: true,
  unguarded: 'it has certificates and tokens of its own',
  async run(trial, rounds) {
    await certifyAll();
    trial.onEnd(uncertifyAll);
    const rules = new RotatedRules(trial.folder);
    await rules.rotate();
    process.env[CLIENT_TOKEN_FILE] = rules.tokenFile;
    const started = await startAll(trial, rules);
    const { cluster, gateway, sync } = started;
    const clients = await loadOf(cluster.brokers, trial.scaled(PER_SECOND));
    const statuses = [...cluster.brokers.map(({ http }) => http), sync].map((url) => `${url}/api/v1/status`);
    const endpoints = [...statuses, `${gateway}/api/v1/hosts`].map(endpointAt);
    const asking = endpoints.map((endpoint) => new Asking(endpoint, rules));
    const watching = new Watching(endpointAt(`${gateway}/live`), rules, AGENT_HOST);
    const fromSeconds = Math.ceil(Date.now() / 1_000);
    for (let round = 0; round < rounds; round++) {
      await replaceAuthority(BETWEEN_FILES_MS);
      await rules.rotate();
      await checkFollowed(started, rules, round);
    }
    const untilSeconds = Math.floor(Date.now() / 1_000);
    await Promise.all([...asking, watching].map((client) => client.end()));
    const { sent, sentByToken, asked } = await clients.undisturbed();
    const faults = [...asking, watching].flatMap((client) => client.faults.slice(0, 10));
    if (faults.length > 0) throw new Error(faults.join('\n'));
    const answered = asking.reduce((sum, client) => sum + client.answered, 0);
    const reports = `${sent} reports (${sentByToken} with a token)`;
    const figures = `${reports}, ${asked} queries and ${answered} requests over HTTPS`;
    if (sentByToken < sent / 3) throw new Error(figures);
    trial.say(`${rounds} times all keys and tokens were replaced: ${figures}, none failed`);
    const socket = `a WebSocket had ${watching.updates} updates, and closed ${watching.reopened} times`;
    if (watching.reopened !== rounds) throw new Error(socket);
    trial.say(`${socket}, each for its revoked token`);
    await checkRevoked(endpoints, rules);
    trial.say(await checkAgent(gateway, rules, fromSeconds, untilSeconds));
    trial.say(checkMisfits(trial, rounds));
  },
};

async function startAll(trial: Trial, rules: RotatedRules): Promise<Started> {
  const network = new BrokerNetwork(BROKERS + OTHERS.length);
  trial.onEnd(() => network.remove());
  const guarded = ['--https', '--access', rules.path];
  const start = async (app: (typeof OTHERS)[number], ...more: readonly string[]): Promise<string> => {
    const machine = BROKERS + OTHERS.indexOf(app);
    const address = network.testAddressOf(machine);
    const certified = await certificateFlags(ROLES[app], 'one', [address, network.addressOf(machine)]);
    const own = ['--data-dir', join(trial.folder, app), '--listen', '0.0.0.0', '--http-port', '0'];
    const args = [...own, ...guarded, ...certified, ...more];
    const log = join(trial.folder, `${app}.log`);
    const { http } = await ChildApp.start({ main: appMain(app), args, under: network.on(machine), log });
    return `https://${address}:${new URL(http).port}`;
  };
  const sync = await start('config-sync');
  const syncAddress = network.addressOf(BROKERS + OTHERS.indexOf('config-sync'));
  const consul = ['--consul-url', `https://${syncAddress}:${new URL(sync).port}`];
  const flags = [...QUICK, ...guarded, ...consul];
  const cluster = await BrokerCluster.start(BROKERS, trial.folder, flags, { network });
  const [gateway] = await Promise.all([
    start('visualization-gateway', ...consul),
    start('agent', ...consul, '--host-id', AGENT_HOST, '--interval-ms', '1000'),
  ]);
  return { cluster, gateway, sync };
}

/** @throws if a broker does not apply a setting changed through config-sync. */
async function checkFollowed(
  { cluster, sync }: Started,
  { token }: RotatedRules,
  round: number,
): Promise<void> {
  const setting = `"rawRetentionMs":${(round + 1) * HOUR_MS}`;
  const written = await askOnce(endpointAt(`${sync}/api/v1/config/brokers/settings`), token, `{${setting}}`);
  if (written.status !== '200')
    throw new Error(`a setting was not written: ${written.status} ${written.body}`);
  await delay(TAKEN_MS);
  for (const { http } of cluster.brokers) {
    const { body } = await askOnce(endpointAt(`${http}/api/v1/status`), token);
    if (!body.includes(setting)) throw new Error(`${http} does not follow config-sync any more`);
  }
}

/** Returns an endpoint that trusts the client's copy of the CA file, which is rotated with all others. */
function endpointAt(url: string): Endpoint {
  return { url, authority: join(process.env[CLIENT_CERTIFICATES] as string, CERTIFICATE_FILES.ca) };
}

/** @throws if a process accepts a revoked token. */
async function checkRevoked(endpoints: readonly Endpoint[], { revoked }: RotatedRules): Promise<void> {
  for (const endpoint of endpoints) {
    for (const token of revoked) {
      const { status } = await askOnce(endpoint, token);
      if (status !== '401') throw new Error(`${endpoint.url} answers a revoked token with ${status}`);
    }
  }
}

/** @throws when the agent's report of one of these seconds is not stored. */
async function checkAgent(
  gateway: string,
  { token }: RotatedRules,
  fromSeconds: number,
  untilSeconds: number,
): Promise<string> {
  const wanted = Array.from({ length: untilSeconds - fromSeconds }, (_, i) => fromSeconds + i);
  const query = `host=${AGENT_HOST}&start=${fromSeconds}&end=${untilSeconds}&limit=10000`;
  const untilMs = performance.now() + STORED_WITHIN_MS;
  for (;;) {
    const { status, body } = await askOnce(endpointAt(`${gateway}/api/v1/metrics?${query}`), token);
    if (status !== '200') throw new Error(`the agent's reports were answered with ${status} ${body}`);
    const { reports } = JSON.parse(body) as { readonly reports: readonly { readonly timestamp: number }[] };
    const stored = new Set(reports.map(({ timestamp }) => timestamp));
    const missing = wanted.filter((timestamp) => !stored.has(timestamp));
    const line = `${missing.length} of the agent's ${wanted.length} reports are missing`;
    if (missing.length === 0) return line;
    if (performance.now() > untilMs) throw new Error(`${line}: ${missing.join(', ')}`);
    await delay(500);
  }
}

/** @throws if a process logged mismatched files fewer times than there were rounds. */
function checkMisfits({ folder }: Trial, rounds: number): string {
  const names = [...Array.from({ length: BROKERS }, (_, i) => String(i)), ...OTHERS];
  const counts = names.map((name) => {
    const lines = readFileSync(join(folder, `${name}.log`), 'utf8').split('\n');
    const notUsed = lines.filter((line) => line.includes('changed files are not used'));
    return notUsed.filter((line) => line.includes(CERTIFICATE_FILES.key)).length;
  });
  const line = `the processes found mismatched certificate files ${counts.join(', ')} times`;
  if (Math.min(...counts) < rounds) throw new Error(line);
  return line;
}
