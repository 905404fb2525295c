/**
 * The longest wait for an acknowledgement when a whole fleet connects to a system that has just started on a
 * new folder. All agents send their first report at the same instant, and then one per second.
 *
 * usage: npm run bench -- first-writes [--hosts 200] [--rounds 3] [--servers three,three@CHECKOUT]
 */
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { AGENT } from '../src/fleet/host-models.ts';
import { openIngestStream, ReportSource } from '../src/fleet/simulated-agents.ts';
import { startServer } from './steady-fleet/servers.ts';

const REPORTS = 10;

const { values: flags } = parseArgs({
  options: {
    hosts: { type: 'string', default: '200' },
    rounds: { type: 'string', default: '3' },
    servers: { type: 'string', default: 'three' },
  },
});

/** Returns the longest time from a report's timestamp to its acknowledgement. */
async function runAgent(host: number, brokers: readonly string[], firstMs: number): Promise<number> {
  const source = new ReportSource(host, firstMs);
  await delay(Math.max(0, firstMs - Date.now()));
  const stream = openIngestStream(host, { brokers });
  let longestMs = 0;
  for (let step = 0; step < REPORTS; step++) {
    const dueMs = firstMs + step * AGENT.intervalMs;
    await delay(Math.max(0, dueMs - Date.now()));
    await stream.send([source.reportAt(step)]);
    longestMs = Math.max(longestMs, Date.now() - dueMs);
  }
  stream.close();
  return longestMs;
}

async function measure(name: string): Promise<number> {
  const server = await startServer(name, { scraping: undefined, shiftMs: 0 });
  try {
    const firstMs = Date.now() + AGENT.intervalMs;
    const length = Number(flags.hosts);
    const agents = Array.from({ length }, (_, host) => runAgent(host, server.brokers, firstMs));
    return Math.max(...(await Promise.all(agents))) / 1_000;
  } finally {
    await server.stop();
  }
}

for (const server of flags.servers.split(',')) {
  const waits: number[] = [];
  while (waits.length < Number(flags.rounds)) waits.push(await measure(server));
  waits.sort((a, b) => a - b);
  const figure = { value: waits[waits.length >> 1], unit: 's', min: waits[0], max: waits.at(-1) };
  console.log(JSON.stringify({ bench: 'first-writes', name: `longest wait: ${server}`, ...figure }));
}
process.exit(0);
