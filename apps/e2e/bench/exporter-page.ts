/**
 * Measures the CPU that an open fleet page adds to the servers of `npm start`, with machines that run node
 * exporter. It compares a span without a page with a span in which Chromium shows the page. Samples arrive in
 * both spans. The run fails if a request of the page fails, or if a machine has no value.
 *
 * usage: npm run bench -- exporter-page [hosts, 1000] [seconds per span, 60] [map or table] [cores, 8]
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { openBrowser } from '../src/browser.ts';
import { launch } from '../src/launcher.ts';
import { appOf, cpuSecondsOf } from '../src/process-usage.ts';
import { HEALTHY, machineSeries } from '../src/prometheus/machine-series.ts';
import { encodeWriteRequest, remoteWrite } from '../src/prometheus/remote-write.ts';
import { SCRAPE_SECONDS } from './exporter-fleet.ts';

const TARGET_PERCENT = 5;
/** The range of a large fleet's charts. */
const HISTORY_SECONDS = 300;
const TARGETS_PER_REQUEST = 20;
const SETTLE_MS = 10_000;
const hosts = Number(process.argv[2] ?? 1_000);
const spanMs = Number(process.argv[3] ?? 60) * 1_000;
const view = process.argv[4] ?? 'map';
const cores = Number(process.argv[5] ?? 8);

const series = [...machineSeries({ ...HEALTHY, cores }), { labels: { __name__: 'up' }, valueAt: () => 1 }];

/** Writes the scrapes from `from` to before `to`, in Unix seconds. The targets have different phases. */
async function writeScrapes(url: string, from: number, to: number): Promise<void> {
  const seconds = Array.from({ length: to - from }, (_, i) => from + i);
  for (let batch = 0; batch * TARGETS_PER_REQUEST < hosts; batch++) {
    const timesMs = seconds
      .filter((time) => (time + batch) % SCRAPE_SECONDS === 0)
      .map((time) => time * 1_000);
    if (timesMs.length === 0) continue;
    const first = batch * TARGETS_PER_REQUEST;
    const targets = Array.from({ length: Math.min(TARGETS_PER_REQUEST, hosts - first) }, (_, i) => first + i);
    const written = targets.flatMap((target) =>
      series.map(({ labels, valueAt }) => ({
        labels: { ...labels, job: 'node', instance: `node-${target}:9100`, zone: `z${target % 3}` },
        timesMs,
        values: timesMs.map((timeMs) => valueAt(timeMs, target)),
      })),
    );
    await remoteWrite(url, encodeWriteRequest(written));
  }
}

async function keepWriting(url: string, start: number, signal: AbortSignal): Promise<void> {
  let from = start;
  while (!signal.aborted) {
    const to = Math.floor(Date.now() / 1_000);
    await writeScrapes(url, from, to);
    from = to;
    await sleep(1_000);
  }
}

/** Returns the percentage of a core that the processes use in one span. */
async function measure(pids: readonly number[]): Promise<number> {
  const cpuMs = (): number => 1_000 * pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);
  await sleep(SETTLE_MS);
  const before = cpuMs();
  await sleep(spanMs);
  return (100 * (cpuMs() - before)) / spanMs;
}

/** The page is open first, so that the work after the backfill cannot hide its cost. */
async function compare(url: string, pids: readonly number[]): Promise<void> {
  const browser = await openBrowser();
  const failures: string[] = [];
  let open: number;
  try {
    const page = await browser.newPage();
    page.on('response', (response) => {
      if (response.status() >= 400) failures.push(`${response.status()} ${response.url().slice(0, 200)}`);
    });
    // The comparison hides hosts without a value, and adds no query. One host is the launcher's agent.
    await page.goto(`${url}?view=${view}&find=value>=0`);
    await page.getByRole('button', { name: `${hosts + 1} hosts`, exact: true }).waitFor({ timeout: 60_000 });
    open = await measure(pids);
  } finally {
    await browser.close();
  }
  if (failures.length > 0) throw new Error(`requests of the page failed: ${failures.join(', ')}`);
  const closed = await measure(pids);
  const round = (percent: number): number => Math.round(percent * 10) / 10;
  const result = { name: `${view} of ${hosts} hosts`, value: round(open - closed), unit: '% of a core' };
  const more = { against: TARGET_PERCENT, open: round(open), closed: round(closed) };
  console.log(JSON.stringify({ bench: 'exporter-page', ...result, ...more }));
}

const system = await launch('--demo', '0');
try {
  const pids = (await system.children()).filter((pid) => appOf(pid) !== 'agent');
  const start = Math.floor(Date.now() / 1_000);
  await writeScrapes(system.broker, start - HISTORY_SECONDS, start);
  const done = new AbortController();
  await Promise.all([
    keepWriting(system.broker, start, done.signal),
    compare(system.url, pids).finally(() => done.abort()),
  ]);
} finally {
  await system.stop();
}
