/**
 * Measures the sustained durable ingest of a broker: a run fills the log several times. The same rounds
 * measure the transport alone, and servers that receive the same samples by remote write.
 *
 * 1. Requests of 100 reports × 50 metrics are encoded in advance and patched for each send.
 * 2. Each run starts with an empty directory. Client and server share the machine; CPU figures are the
 *    server's.
 * 3. The servers' acknowledgements give different durability guarantees: see docs/internals/benchmarks.md.
 * 4. Redis keeps all reports of a run, in about 5 MB of memory per MiB.
 * 5. A single broker's flush lag is sampled during the run, and its data is read back afterwards.
 *
 * usage: npm run bench -- ingest [MiB of reports per run, default 3300] [rounds, default 3]
 *        [systems, default transport,victoria-metrics,victoria-metrics-1000,prometheus,round-trip,memory,
 *        embedded,cluster,forwarded,redis]
 */
import { fileURLToPath } from 'node:url';
import { preferSpeed } from '@ringwatch/service';
import { build } from 'rolldown';
import { median, offerLoad, type LoadFigures, type LoadOptions } from './offer-load.ts';
import {
  directRequests,
  HOSTS,
  METRICS,
  pushRequests,
  remoteWriteRequests,
  REPORTS_PER_REQUEST,
} from './samples.ts';
import * as servers from './servers.ts';
import { readBack, storeLag, type StoreLag } from './store-checks.ts';

const MIB = 1024 * 1024;
const BATCHES_IN_FLIGHT = 60; // A broker processes up to 64 batches per stream.
const WRITES_IN_FLIGHT = 8;
const WARM_UP_PART = 0.1;
/** Baselines have a steady rate, so they need a shorter run than a broker, whose log must fill. */
const BASELINE_SECONDS_MAX = 20;
/** A server indexes a series on its first sample, so only later samples are measured. */
const WARM_UP_REPORTS_PER_HOST = 3;
const ROUND_TRIP = { warmUpReports: 50_000, secondsMax: 5, targetMs: 2 };
const LAG_TARGET_SECONDS = 10;

interface System {
  readonly name: string;
  readonly kind: 'transport' | 'broker' | 'round-trip' | 'remote-write';
  readonly start: () => Promise<servers.TargetServer | servers.Missing>;
  readonly hosts?: number;
  /** The client sends each report to its partition's leader. */
  readonly isDirect?: boolean;
}

const SYSTEMS: Readonly<Record<string, System>> = {
  transport: { name: 'transport alone', kind: 'transport', start: servers.startTransport },
  'victoria-metrics': { name: 'VictoriaMetrics', kind: 'remote-write', start: servers.startVictoriaMetrics },
  'victoria-metrics-1000': {
    name: 'VictoriaMetrics, 1000 hosts',
    kind: 'remote-write',
    start: servers.startVictoriaMetrics,
    hosts: 1_000,
  },
  prometheus: { name: 'Prometheus', kind: 'remote-write', start: servers.startPrometheus },
  'round-trip': { name: 'round trip', kind: 'round-trip', start: servers.startBroker },
  memory: { name: 'store in memory', kind: 'broker', start: servers.startMemoryBroker },
  embedded: { name: 'embedded', kind: 'broker', start: servers.startBroker },
  cluster: { name: 'three brokers, embedded', kind: 'broker', start: servers.startCluster, isDirect: true },
  forwarded: { name: 'three brokers, forwarding', kind: 'broker', start: servers.startCluster },
  redis: { name: 'redis', kind: 'broker', start: servers.startBrokerOnRedis },
};

interface Figures extends LoadFigures {
  readonly store?: StoreLag & { readonly readBack: number };
}

/** The figures of each system, round by round. */
type Results = Map<System, Figures[]>;

function loadOf({ kind, hosts = HOSTS }: System, reports: number): Omit<LoadOptions, 'pids'> {
  const warmUpReports = reports * WARM_UP_PART;
  const sustained = { inFlight: BATCHES_IN_FLIGHT, warmUpReports, reports, secondsMax: Infinity };
  switch (kind) {
    case 'broker':
      return sustained;
    case 'transport':
      return { ...sustained, secondsMax: BASELINE_SECONDS_MAX };
    case 'round-trip': {
      const { secondsMax } = ROUND_TRIP;
      return {
        inFlight: 1,
        warmUpReports: Math.min(warmUpReports, ROUND_TRIP.warmUpReports),
        reports,
        secondsMax,
      };
    }
    case 'remote-write': {
      const first = hosts * WARM_UP_REPORTS_PER_HOST;
      const secondsMax = BASELINE_SECONDS_MAX;
      return { inFlight: WRITES_IN_FLIGHT, warmUpReports: first, reports: first + reports, secondsMax };
    }
  }
}

/** Starts, loads and stops one system. Returns undefined if the system is not installed. */
async function measure(system: System, mib: number): Promise<Figures | undefined> {
  const blocks = pushRequests();
  const requests = system.kind === 'remote-write' ? remoteWriteRequests(system.hosts ?? HOSTS) : blocks;
  const reports = Math.ceil((mib * MIB) / (blocks[0]?.bytes.length as number)) * REPORTS_PER_REQUEST;
  const server = await system.start();
  if ('reason' in server) {
    console.error(`ingest: without ${system.name}: ${server.reason}`);
    return undefined;
  }
  try {
    const connection = server.connect();
    const direct = system.isDirect && server.leaderOf && directRequests(server.leaderOf);
    const load = offerLoad(connection, direct || requests, { ...loadOf(system, reports), pids: server.pids });
    const watched = system.kind === 'broker' ? server.listeners : undefined;
    const store = watched && {
      ...(await storeLag(watched.http, load)),
      readBack: await readBack(watched.grpc, blocks),
    };
    const figures = { ...(await load), ...(store && { store }) };
    connection.close();
    console.error(`ingest: ${system.name}: ${JSON.stringify(figures)}`);
    return figures;
  } finally {
    await server.stop();
  }
}

/** Bundles the in-memory broker, because Node cannot run the broker's sources directly. */
async function bundleMemoryBroker(): Promise<void> {
  await build({
    input: fileURLToPath(new URL('./memory-broker.ts', import.meta.url)),
    platform: 'node',
    resolve: { conditionNames: ['@ringwatch/source', 'node'] },
    logLevel: 'silent',
    output: { dir: fileURLToPath(new URL('../bundle/bench', import.meta.url)), format: 'esm' },
  });
}

function printAll(results: Results): void {
  const rateOf = (system: System): number =>
    median((results.get(system) ?? []).map(({ reportsPerSecond }) => reportsPerSecond));
  const transport = [...results.keys()].find(({ kind }) => kind === 'transport');
  const alone = SYSTEMS['embedded'] as System;
  const others = [...results.keys()].filter(({ kind }) => kind === 'remote-write');
  for (const [system, figures] of results) {
    const { name, kind } = system;
    if (kind === 'round-trip') {
      const { targetMs } = ROUND_TRIP;
      print(name, median(figures.map(({ p50Ms }) => p50Ms)), 'ms p50', `${targetMs} ms`, targetMs);
      continue;
    }
    const rate = rateOf(system);
    if (kind === 'remote-write') print(name, rate * METRICS, 'samples/s');
    else if (kind === 'transport' || transport === undefined) print(name, rate, 'reports/s');
    else print(name, rate, 'reports/s', transport.name, rateOf(transport));
    if (system.start === servers.startCluster && results.has(alone))
      print(name, rate, 'reports/s', alone.name, rateOf(alone));
    if (kind === 'broker') {
      for (const other of others)
        print(name, rate * METRICS, 'samples/s', other.name, rateOf(other) * METRICS);
    }
    const stores = figures.flatMap(({ store }) => store ?? []);
    if (stores.length > 0) {
      const lagSeconds = Math.max(...stores.map((store) => store.packedSeconds));
      print(`${name}, packed behind at most`, lagSeconds, 's', `${LAG_TARGET_SECONDS} s`, LAG_TARGET_SECONDS);
      print(`${name}, store behind at most`, Math.max(...stores.map((store) => store.allSeconds)), 's');
      print(`${name}, read back equal`, median(stores.map((store) => store.readBack)), 'reports');
    }
    for (const process of Object.keys(figures[0]?.cpuMicros ?? {})) {
      const cpu = median(figures.map(({ cpuMicros }) => cpuMicros[process] as number));
      const single = system.start === servers.startCluster ? results.get(alone) : undefined;
      const baseline = median(single?.map(({ cpuMicros }) => cpuMicros['server'] as number) ?? []);
      print(`${name}, CPU of ${process}`, cpu, 'µs/sample', single && alone.name, baseline);
    }
  }
}

function print(name: string, value: number, unit: string, against?: string, baseline = Number.NaN): void {
  const round = (number: number): number => Number(number.toPrecision(4));
  const beside = against === undefined ? {} : { against, ratio: round(value / baseline) };
  console.log(JSON.stringify({ bench: 'ingest', name, value: round(value), unit, ...beside }));
}

async function main(mib: number, rounds: number, names: readonly string[]): Promise<void> {
  const unknown = names.filter((name) => !(name in SYSTEMS));
  if (unknown.length > 0) throw new Error(`no such system: ${unknown.join(', ')}`);
  if (names.includes('memory')) await bundleMemoryBroker();
  const results: Results = new Map();
  try {
    for (let round = 0; round < rounds; round++) {
      for (const name of names) {
        const system = SYSTEMS[name] as System;
        const figures = await measure(system, mib);
        if (figures !== undefined) results.set(system, [...(results.get(system) ?? []), figures]);
      }
    }
  } finally {
    printAll(results); // Print the completed runs even if one fails.
  }
}

preferSpeed(); // The client's garbage collection takes CPU from the server.
const [mib = 3_300, rounds = 3, names = Object.keys(SYSTEMS).join(',')] = process.argv.slice(2);
await main(Number(mib), Number(rounds), names.split(','));
