/**
 * Sends the same remote write requests to one broker, Prometheus and VictoriaMetrics, each with an empty
 * directory. It compares their throughput, their memory at a million active series, and their stored bytes.
 *
 * 1. The series and values are those of a real node exporter, repeated for many hosts.
 * 2. Throughput and memory are measured after every series has had its first samples.
 * 3. For the stored bytes, the scrapes are dated 15 s apart, although they were recorded faster.
 *
 * usage: npm run bench -- remote-write [rounds, default 3] [series, default 1000000] [seconds, default 20]
 */
import { readFileSync } from 'node:fs';
import { preferSpeed } from '@ringwatch/service';
import { connectRemoteWrite } from './connections.ts';
import { exporterRequests, recordExporter, type Recording } from './exporter-requests.ts';
import { median, offerLoad } from './offer-load.ts';
import { METRICS, REPORTS_PER_REQUEST, type ReportRequest } from './samples.ts';
import * as servers from './servers.ts';
import { brokerBytes, victoriaMetricsBytes } from './stored-bytes.ts';

const IN_FLIGHT = 8;
const WARM_UP_SCRAPES = 3;
const SIZE = { scrapes: 240, everyMs: 15_000, series: 20_000 };

const SYSTEMS = [
  { name: 'ringwatch', start: servers.startBrokerForRemoteWrite, promise: 'synced to disk with fdatasync' },
  { name: 'Prometheus', start: servers.startPrometheus, promise: 'written to its log, but not synced' },
  { name: 'VictoriaMetrics', start: servers.startVictoriaMetrics, promise: 'in memory' },
] as const;

const UNITS = { throughput: 'samples/s', CPU: 'µs/sample', 'anonymous memory': 'MB' } as const;
type Figures = Readonly<Record<keyof typeof UNITS, number>>;

const [rounds = 3, series = 1_000_000, seconds = 20] = process.argv.slice(2).map(Number);

function print(name: string, value: number, unit: string, against?: string, baseline = Number.NaN): void {
  const round = (number: number): number => Number(number.toPrecision(3));
  const beside = against === undefined ? {} : { against, ratio: round(value / baseline) };
  console.log(JSON.stringify({ bench: 'remote-write', name, value: round(value), unit, ...beside }));
}

async function measure(
  system: (typeof SYSTEMS)[number],
  requests: readonly ReportRequest[],
): Promise<Figures> {
  const server = await system.start();
  if ('reason' in server) throw new Error(server.reason);
  const connection = server.connect();
  try {
    const { reportsPerSecond, cpuMicros } = await offerLoad(connection, requests, {
      inFlight: IN_FLIGHT,
      warmUpReports: WARM_UP_SCRAPES * requests.length * REPORTS_PER_REQUEST,
      reports: Infinity,
      secondsMax: seconds,
      pids: server.pids,
    });
    const status = readFileSync(`/proc/${server.pids['server']}/status`, 'utf8');
    const figures = {
      throughput: reportsPerSecond * METRICS,
      CPU: cpuMicros['server'] as number,
      'anonymous memory': Number(/RssAnon:\s+(\d+)/.exec(status)?.[1]) / 1_024,
    };
    console.error(`remote-write: ${system.name}: ${JSON.stringify(figures)}`);
    return figures;
  } finally {
    connection.close();
    await server.stop();
  }
}

async function compareLoad(recording: Recording): Promise<void> {
  const requests = exporterRequests(recording, series);
  const results = SYSTEMS.map((): Figures[] => []);
  for (let round = 0; round < rounds; round++)
    for (const [i, system] of SYSTEMS.entries()) results[i]?.push(await measure(system, requests));
  for (const [figure, unit] of Object.entries(UNITS) as [keyof Figures, string][]) {
    const [ours = 0, ...others] = results.map((all) => median(all.map((figures) => figures[figure])));
    for (const [i, { name }] of SYSTEMS.slice(1).entries()) {
      print(`${name}, ${figure}`, others[i] as number, unit);
      print(`ringwatch, ${figure}`, ours, unit, name, others[i]);
    }
  }
}

async function compareSize(recording: Recording): Promise<void> {
  const hourMs = 3_600_000;
  const startMs = Math.floor(Date.now() / hourMs) * hourMs - SIZE.scrapes * SIZE.everyMs;
  const fill = async (url: string): Promise<void> => {
    const [connection, requests] = [connectRemoteWrite(url), exporterRequests(recording, SIZE.series)];
    for (let scrape = 0; scrape < SIZE.scrapes; scrape++) {
      for (const request of requests) request.advance(startMs + scrape * SIZE.everyMs);
      await Promise.all(requests.map((request) => connection.send(request)));
    }
    connection.close();
  };
  const samples = SIZE.scrapes * SIZE.series;
  const theirs = (await victoriaMetricsBytes(fill)) / samples;
  print('VictoriaMetrics, stored', theirs, 'bytes/sample');
  print('ringwatch, stored', (await brokerBytes(fill)) / samples, 'bytes/sample', 'VictoriaMetrics', theirs);
}

preferSpeed(); // The client's garbage collection takes CPU from the server.
for (const { name, promise } of SYSTEMS)
  console.error(`remote-write: ${name} acknowledges samples ${promise}`);
const recording = await recordExporter(SIZE.scrapes);
if (rounds > 0) await compareLoad(recording);
await compareSize(recording);
