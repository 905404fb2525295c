/**
 * Measures how often "What changed?" ranks a seeded incident among the first five of 1,000 series, through a
 * real broker and gateway. Two differences of means rank the same data. The score was developed on seeds
 * below 1000.
 *
 * usage: npm run bench -- changes [first seed, default 1000] [seeds, default 20]
 */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { request } from '../src/json-request.ts';
import { launch } from '../src/launcher.ts';
import { encodeWriteRequest, remoteWrite } from '../src/prometheus/remote-write.ts';
import {
  BASELINE_SAMPLES,
  createBackground,
  createIncident,
  deviation,
  INCIDENTS,
  INTERVAL_SECONDS,
  mean,
  RANGE_SAMPLES,
  toSamples,
  type Incident,
  type Signal,
} from './seeded-incidents.ts';

const SERIES = 1_000;
const FIRST = 5;
/** Each seed has one background, and this many incidents of each kind. A query selects one incident. */
const INCIDENTS_PER_KIND = 5;
const SERIES_PER_WRITE = 100;
const METHODS = ['ringwatch', 'difference of means', 'difference of means in deviations'] as const;

interface Trial {
  readonly incident: Incident;
  readonly isFound: Readonly<Record<(typeof METHODS)[number], boolean>>;
  readonly latencyMs: number;
}

const firstSeed = Number(process.argv[2] ?? 1_000);
const seeds = Number(process.argv[3] ?? 20);
const end = Math.floor(Date.now() / 1_000);
const start = end - RANGE_SAMPLES * INTERVAL_SECONDS;
const timesMs = Array.from(
  { length: BASELINE_SAMPLES + RANGE_SAMPLES },
  (_, sample) => (start + (sample + 1 - BASELINE_SAMPLES) * INTERVAL_SECONDS) * 1_000,
);

/** It compares the true rates of counters, so that resets do not count against it. */
function differenceOfMeans({ isCounter, values }: Signal): number {
  const difference = mean(values.slice(BASELINE_SAMPLES)) - mean(values.slice(0, BASELINE_SAMPLES));
  return Math.abs(difference) / (isCounter ? INTERVAL_SECONDS : 1);
}

/** The deviation covers both periods, because that of a constant baseline is zero. */
function differenceInDeviations({ values }: Signal): number {
  if (values.every((value) => value === values[0])) return 0;
  return differenceOfMeans({ isCounter: false, values }) / deviation(values);
}

/** Returns the score that an incident must exceed to be among the first. */
function scoreToBeat(background: readonly Signal[], score: (signal: Signal) => number): number {
  return background.map(score).sort((a, b) => b - a)[FIRST - 1] as number;
}

async function write(host: string, signals: readonly Signal[], random: SeededRandom): Promise<void> {
  const series = signals.map((signal, index) => ({
    labels: {
      __name__: `metric_${index}${signal.isCounter ? '_total' : ''}`,
      instance: host,
      job: 'seeded',
      trial: index < SERIES - 1 ? 'all' : String(index - (SERIES - 1)),
    },
    timesMs,
    values: toSamples(random, signal),
  }));
  for (let from = 0; from < series.length; from += SERIES_PER_WRITE)
    await remoteWrite(system.broker, encodeWriteRequest(series.slice(from, from + SERIES_PER_WRITE)));
}

async function ranksIncident(host: string, trial: number): Promise<boolean> {
  const match = encodeURIComponent(`{trial=~"all|${trial}"}`);
  const url = `${system.url}api/v1/changes?host=${host}&match=${match}&start=${start}&end=${end}&k=${FIRST}`;
  const { series, compared, partial } = (await request(url)) as GatewayResponses['rankChanges'];
  if (compared !== SERIES || partial) throw new Error(`${url} is incomplete, with ${compared} series`);
  return series.some(({ labels }) => labels['trial'] === String(trial));
}

async function runSeed(seed: number): Promise<Trial[]> {
  const random = new SeededRandom(seed);
  const host = `seed-${seed}`;
  const background = Array.from({ length: SERIES - 1 }, () => createBackground(random));
  const incidents = Array.from({ length: INCIDENTS_PER_KIND }, () => INCIDENTS).flat();
  const causes = incidents.map((incident) => createIncident(random, incident));
  await write(host, [...background, ...causes], random);
  const plain = scoreToBeat(background, differenceOfMeans);
  const scaled = scoreToBeat(background, differenceInDeviations);
  const trials: Trial[] = [];
  for (const [trial, cause] of causes.entries()) {
    const fromMs = performance.now();
    const ringwatch = await ranksIncident(host, trial);
    const latencyMs = performance.now() - fromMs;
    const isFound = {
      ringwatch,
      'difference of means': differenceOfMeans(cause) > plain,
      'difference of means in deviations': differenceInDeviations(cause) > scaled,
    };
    trials.push({ incident: incidents[trial] as Incident, isFound, latencyMs });
  }
  return trials;
}

function print(name: string, value: number, unit: string): void {
  console.log(JSON.stringify({ bench: 'changes', name, value: Number(value.toFixed(1)), unit }));
}

function report(trials: readonly Trial[]): void {
  for (const method of METHODS) {
    for (const kind of [...INCIDENTS, 'all']) {
      const own = trials.filter(({ incident }) => kind === 'all' || incident === kind);
      const found = own.filter(({ isFound }) => isFound[method]);
      print(`${method}: ${kind}`, (100 * found.length) / own.length, '%');
    }
  }
  const latencies = trials.map(({ latencyMs }) => latencyMs).sort((a, b) => a - b);
  print('median latency', latencies[Math.floor(latencies.length / 2)] as number, 'ms');
}

const system = await launch('--brokers', '1');
try {
  const trials: Trial[] = [];
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) trials.push(...(await runSeed(seed)));
  report(trials);
} finally {
  await system.stop();
}
