/**
 * The throughput and the memory of `ringwatch import prometheus`, with 500 series per target every 15 s.
 *
 * usage: npm run bench -- import [targets: 10] [hours: 8] [rounds: 3] [brokers: 3]
 */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { launch } from '../src/launcher.ts';
import { send } from '../src/prometheus/api-client.ts';
import { resultOf } from '../src/prometheus/compare-responses.ts';
import { startHistorySource } from '../src/prometheus/history-source.ts';
import { encodeWriteRequest, remoteWrite } from '../src/prometheus/remote-write.ts';
import { appMain } from '../src/system.ts';
import { nodeSeries } from './imported-workload.ts';

const [targets = 10, hours = 8, rounds = 3, brokers = 3] = process.argv.slice(2).map(Number);
const HOUR_MS = 3_600_000;
const TODAY_MS = Date.now() - (Date.now() % (24 * HOUR_MS));
/** The end of each part of the history. The older part is beyond the retention. */
const ENDS_MS = { rollups: TODAY_MS - 30 * 24 * HOUR_MS, samples: TODAY_MS };

async function fill(url: string, endMs: number): Promise<void> {
  const series = nodeSeries(endMs - hours * HOUR_MS);
  for (let hour = hours; hour > 0; hour--) {
    for (let target = 0; target < targets; target++) {
      const timesMs = Array.from({ length: 240 }, (_, i) => endMs - hour * HOUR_MS + i * 15_000 + target + 1);
      const written = series.map(({ labels, valueAt }) => ({
        labels: { ...labels, instance: `node-${target}:9100` },
        timesMs,
        values: timesMs.map((timeMs) => valueAt(timeMs, target)),
      }));
      await remoteWrite(url, encodeWriteRequest(written));
    }
  }
}

async function measure(words: readonly string[]): Promise<{ seconds: number; peakRssMb: number }> {
  const startMs = performance.now();
  const running = promisify(execFile)(process.execPath, [appMain('cli'), ...words]);
  let peakKb = 0;
  const timer = setInterval(() => {
    const status = readFileSync(`/proc/${running.child.pid}/status`, 'utf8');
    peakKb = Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? peakKb);
  }, 200);
  running.child.once('exit', () => clearInterval(timer));
  await running;
  return { seconds: (performance.now() - startMs) / 1_000, peakRssMb: Math.round(peakKb / 1_024) };
}

const source = await startHistorySource();
try {
  for (const endMs of Object.values(ENDS_MS)) await fill(source.url, endMs);
  for (let round = 0; round < rounds; round++) {
    const system = await launch('--brokers', String(brokers));
    try {
      for (const [name, endMs] of Object.entries(ENDS_MS)) {
        const time = endMs / 1_000;
        const range = ['--since', String(time - hours * 3_600), '--until', String(time)];
        const { seconds, peakRssMb } = await measure([
          '-b',
          system.broker,
          'import',
          'prometheus',
          source.url,
          ...range,
        ]);
        const query = `sum(count_over_time(up{job="node"}[${hours}h]))`;
        const [stored] = resultOf(
          await send(`${system.url}prometheus`, { path: 'query', params: { query, time } }),
        );
        const scrapes = targets * hours * 240;
        if (Number(stored?.value?.[1]) !== scrapes)
          throw new Error(`${name}: ${stored?.value?.[1]} of ${scrapes} scrapes are stored`);
        const value = Math.round((500 * scrapes) / seconds);
        console.log(JSON.stringify({ bench: 'import', name, value, unit: 'samples/s', peakRssMb }));
      }
    } finally {
      await system.stop();
    }
  }
} finally {
  await source.stop();
}
