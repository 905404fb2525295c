/**
 * Kills a node under load, and counts the acknowledged samples that no query returns afterwards.
 *
 * 1. 200 hosts send 190 series every second by remote_write, each in one request. A failed request is not
 *    repeated, and does not count. A host then moves on to the next node, if there is one.
 * 2. After 20 to 25 s, one node gets SIGKILL. It restarts on its data 5 s later, and the load goes on for
 *    10 s. In the set-up `three-for-good`, it never returns.
 * 3. Every host's samples are read back, and compared with the acknowledged ones by time and value. A server
 *    has 40 s to make them visible.
 * 4. The kill does not drop the page cache, so this measures the crash of a process, not a power failure.
 *
 * usage: npm run bench -- lost-samples [--rounds 3]
 *   [--servers three,three-for-good,prometheus,victoria,victoria-1s]
 */
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { stopAll } from '@ringwatch/testing';
import { AGENT, hostIdOf, valueOf } from '../src/fleet/host-models.ts';
import { repeat } from '../src/fleet/schedule.ts';
import { send } from '../src/prometheus/api-client.ts';
import { resultOf } from '../src/prometheus/compare-responses.ts';
import { KILLABLE, type Killable } from './killable-servers.ts';
import { RequestEncoder, WriteQueue } from './steady-fleet/write-requests.ts';

const HOSTS = 200;
const STEADY_MS = 20_000;
const STEADY_SPREAD_MS = 5_000;
const DOWN_MS = 5_000;
const AFTER_MS = 10_000;
const VISIBLE_WITHIN_MS = 40_000;

/** The step of each acknowledged request, by its timestamp. */
type Acknowledged = Map<number, number>;

interface Outcome {
  readonly acknowledged: number;
  readonly lost: number;
  /** The longest time in which no host got an acknowledgement. */
  readonly pauseMs: number;
}

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    servers: { type: 'string', default: Object.keys(KILLABLE).join(',') },
  },
});
const encoder = new RequestEncoder(AGENT);

async function runHost(
  server: Killable,
  host: number,
  signal: AbortSignal,
  acknowledgedAtMs: number[],
): Promise<Acknowledged> {
  const acknowledged: Acknowledged = new Map();
  const requests: Promise<void>[] = [];
  let node = host;
  let queue = new WriteQueue(server.writeUrlOf(node));
  const write = async (step: number, timeMs: number): Promise<void> => {
    const used = queue;
    try {
      await used.write(encoder.encode(encoder.samplesOf(host, step, timeMs), 0));
      acknowledged.set(timeMs, step);
      acknowledgedAtMs.push(performance.now());
    } catch {
      if (used !== queue) return;
      node++;
      queue = new WriteQueue(server.writeUrlOf(node));
    }
  };
  await repeat(Date.now() + (1_000 * host) / HOSTS, 1_000, signal, (step, dueMs) =>
    requests.push(write(step, dueMs)),
  );
  await Promise.all(requests);
  return acknowledged;
}

/** Equal values of several series at one time are told apart by their number. */
async function countLost(server: Killable, host: number, acknowledged: Acknowledged): Promise<number> {
  const query = `{instance="${hostIdOf(host)}",job="${AGENT.job}",__name__!~"ALERTS.*"}[10m]`;
  const response = await send(server.queryUrl(), { path: 'query', params: { query } });
  if (response.status !== 200) throw new Error(`the query ${query} failed: ${response.body.error}`);
  const cellOf = (name: string | undefined, timeMs: number, value: number): string =>
    `${name} ${timeMs} ${value.toPrecision(9)}`;
  const stored = new Map<string, number>();
  for (const { metric, values = [] } of resultOf(response)) {
    for (const [seconds, value] of values) {
      const cell = cellOf(metric['__name__'], Math.round(1_000 * seconds), Number(value));
      stored.set(cell, (stored.get(cell) ?? 0) + 1);
    }
  }
  let lost = 0;
  for (const [timeMs, step] of acknowledged) {
    for (const [series, { name }] of AGENT.series.entries()) {
      const cell = cellOf(name, timeMs, valueOf(AGENT, host, series, step));
      const copies = stored.get(cell) ?? 0;
      if (copies === 0) lost++;
      else stored.set(cell, copies - 1);
    }
  }
  return lost;
}

async function countAllLost(server: Killable, hosts: readonly Acknowledged[]): Promise<number> {
  let lost = 0;
  for (const [host, acknowledged] of hosts.entries()) lost += await countLost(server, host, acknowledged);
  return lost;
}

async function runRound(server: Killable, steadyMs: number): Promise<Outcome> {
  const over = new AbortController();
  const timesMs: number[] = [];
  const running = Array.from({ length: HOSTS }, (_, host) => runHost(server, host, over.signal, timesMs));
  await delay(steadyMs);
  await server.kill();
  await delay(DOWN_MS);
  await server.restart();
  await delay(AFTER_MS);
  over.abort();
  const hosts = await Promise.all(running);
  const hasAll = (await countAllLost(server, hosts)) === 0;
  if (!hasAll) await delay(VISIBLE_WITHIN_MS);
  return {
    acknowledged: timesMs.length * AGENT.series.length,
    lost: hasAll ? 0 : await countAllLost(server, hosts),
    pauseMs: timesMs.reduce(
      (longest, timeMs, i) => Math.max(longest, timeMs - (timesMs[i - 1] ?? timeMs)),
      0,
    ),
  };
}

function print(name: string, unit: string, values: readonly number[]): void {
  const sorted = values.map(Math.round).sort((a, b) => a - b);
  const figure = { value: sorted[sorted.length >> 1], unit, min: sorted[0], max: sorted.at(-1) };
  console.log(JSON.stringify({ bench: 'lost-samples', name, ...figure }));
}

const rounds = Number(flags.rounds);
for (const name of flags.servers.split(',')) {
  const start = KILLABLE[name];
  if (start === undefined) throw new Error(`unknown server ${name}: use ${Object.keys(KILLABLE).join(', ')}`);
  const outcomes: Outcome[] = [];
  for (let round = 0; round < rounds; round++) {
    const server = await start();
    const steadyMs = STEADY_MS + (STEADY_SPREAD_MS * round) / rounds;
    outcomes.push(await runRound(server, steadyMs));
    await server.stop();
  }
  print(
    `acknowledged: ${name}`,
    'samples',
    outcomes.map(({ acknowledged }) => acknowledged),
  );
  print(
    `acknowledged and lost: ${name}`,
    'samples',
    outcomes.map(({ lost }) => lost),
  );
  print(
    `longest pause of all writes: ${name}`,
    'ms',
    outcomes.map(({ pauseMs }) => pauseMs),
  );
}
await stopAll();
process.exit(0);
