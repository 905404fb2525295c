/**
 * The CPU that the pages cost over hours and days of a fleet whose agents report every second, and the
 * latency of a rule beside such pages.
 *
 * 1. The history ends at 12:35 on the servers' shifted clocks. With the embedded store, the broker receives
 *    the last 95 minutes, and one report per earlier window. The earlier hours are then written as raw blocks
 *    with every report, so their window summaries, which no row needs, have too few reports. With Redis, the
 *    broker receives the whole history.
 * 2. The broker finalises the cluster and builds all other derived data itself. `--data` keeps the folder
 *    before that work as `loaded`, and after it as `derived-VERSION`. Delete a stage to build it again.
 * 3. A run serves a copy of the folder, without new reports, self-reports or built-in rules.
 * 4. A row sends the requests of a page as a browser does, past the result caches. The servers take turns,
 *    and a figure is the median of three rounds, after two cold ones. It has the CPU of the broker, the
 *    gateway and Redis, including their idle CPU. A ratio is ringwatch's figure over that of the server in
 *    `against`.
 * 5. The baseline gets the requests of its own pages. The peers get the PromQL rows, and VictoriaMetrics also
 *    the fleet page of release 0.4.0.
 * 6. The row `rule` times the evaluations of a five-minute CPU rate of all hosts: alone, and while the four
 *    queries of the fleet page of 0.4.0 are repeated over six hours.
 * 7. The run fails if a server lacks a report, or if a response is an error, partial or empty.
 *
 * usage: npm run bench -- fleet-history [FLAGS]
 *   --hosts 20, --hours 24, --cores 4   The rows have the ranges 1 h, 6 h, 24 h and 7 d, up to --hours
 *   --queried-only       Only the host of the host page has the series that the other rows do not read
 *   --irregular          Adds restarts, gaps, jitter in the timestamps, and dips of the iowait counters
 *   --redis              Stores the history in Redis
 *   --embedded           With --redis, compares with the embedded store
 *   --converted CHECKOUT With --redis, an earlier release stores the history. The rows start as soon as this
 *                        checkout has converted it
 *   --brokers 1          Further brokers join before the rows
 *   --victoria           Compares with VictoriaMetrics
 *   --prometheus         Compares with Prometheus
 *   --baseline CHECKOUT  Compares with another built checkout
 *   --data FOLDER        Keeps the data for later runs
 *   --rows REGEX         Selects rows by their names, such as "fleet page, 24 h" and "rule"
 *   --browser RANGES     Instead of the rows, times the fleet page and Top in Chromium, such as for 1h,24h.
 *                        All hosts then report every series each second, and the built-in rules run
 *   --serve SECONDS      Keeps the gateway running afterwards, for a browser or a profiler
 * The servers inherit RINGWATCH_* variables. Without --browser, their query timeout is 280 s.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { stopAll } from '@ringwatch/testing';
import { ROOT, turnOffSelfReports } from '../src/system.ts';
import { measurePages } from './fleet-history/browser.ts';
import { QUERY_TIMEOUT_MS, type Page, type Peer } from './fleet-history/client.ts';
import { measureCpu, median, printFigures, ROUNDS, type Contender } from './fleet-history/figures.ts';
import * as former from './fleet-history/former-pages.ts';
import { findLatestEnd, History, HOUR } from './fleet-history/history.ts';
import * as pages from './fleet-history/pages.ts';
import { openPrometheus } from './fleet-history/prometheus.ts';
import { measureRule } from './fleet-history/rule-latency.ts';
import { serve, type ServedSystem } from './fleet-history/served-system.ts';
import { prepareFolder, prepareLoaded, type Subject } from './fleet-history/stages.ts';
import { sumBlockBytes } from './fleet-history/system.ts';
import { openVictoria } from './fleet-history/victoria.ts';

interface Row {
  readonly name: string;
  readonly create: (view: pages.View, checkout: string) => Page | Promise<Page>;
  /** The page of release 0.4.0, if it differs. */
  readonly createFormer?: (view: pages.View) => Page;
  readonly isPromql: boolean;
}

const ROWS: readonly Row[] = [
  { name: 'fleet page', create: pages.fleetPage, createFormer: former.formerFleetPage, isPromql: true },
  { name: 'Top page', create: pages.topPage, isPromql: false },
  { name: 'host page', create: pages.hostPage, isPromql: false },
  { name: 'CPU by mode', create: pages.cpuByMode, isPromql: true },
  { name: 'Grafana panel', create: pages.grafanaPanel, isPromql: true },
];
const VICTORIA = 'VictoriaMetrics';
const CROWD_HOURS = 6;
/** The allocator's settings are those of the launcher and the images. */
const ALLOCATOR_ENV = {
  MALLOC_ARENA_MAX: '2',
  MALLOC_MMAP_THRESHOLD_: '262144',
  MALLOC_TRIM_THRESHOLD_: '4194304',
};
const TIMEOUT_ENV = {
  RINGWATCH_QUERY_TIMEOUT_MS: String(QUERY_TIMEOUT_MS),
  RINGWATCH_QUERY_DEADLINE_MS: String(QUERY_TIMEOUT_MS + 5_000),
};

const { values: flags } = parseArgs({
  options: {
    hosts: { type: 'string', default: '20' },
    hours: { type: 'string', default: '24' },
    cores: { type: 'string', default: '4' },
    'queried-only': { type: 'boolean', default: false },
    irregular: { type: 'boolean', default: false },
    redis: { type: 'boolean', default: false },
    embedded: { type: 'boolean', default: false },
    converted: { type: 'string' },
    brokers: { type: 'string', default: '1' },
    victoria: { type: 'boolean', default: false },
    prometheus: { type: 'boolean', default: false },
    baseline: { type: 'string' },
    data: { type: 'string' },
    rows: { type: 'string', default: '' },
    browser: { type: 'string' },
    serve: { type: 'string', default: '0' },
  },
});
const size = { hosts: Number(flags.hosts), hours: Number(flags.hours), cores: Number(flags.cores) };
if (!Object.values(size).every((value) => Number.isInteger(value) && value > 0))
  throw new Error('--hosts, --hours and --cores must be positive whole numbers');
const rowFilter = new RegExp(flags.rows);
const baseline = flags.baseline === undefined ? undefined : resolve(ROOT, flags.baseline);
const dataFolder = createDataFolder();
const shape = { ...size, isQueriedOnly: flags['queried-only'], isIrregular: flags.irregular };
const history = new History(shape, readEnd());
const deployment = {
  hasRules: flags.browser !== undefined,
  brokers: Number(flags.brokers),
};
/** By name. This checkout is the first. */
const systems = new Map<string, ServedSystem>();
const peers = new Map<string, Peer>();

function createDataFolder(): string {
  const root = flags.data ?? mkdtempSync(join(tmpdir(), 'ringwatch-fleet-history-'));
  const traits = (['queried-only', 'irregular'] as const).filter((trait) => flags[trait]);
  const name = [`${size.hosts}hosts`, `${size.hours}h`, `${size.cores}cores`, ...traits].join('-');
  const folder = resolve(ROOT, root, name);
  mkdirSync(folder, { recursive: true });
  return folder;
}

function readEnd(): number {
  const file = join(dataFolder, 'end');
  if (!existsSync(file)) writeFileSync(file, String(findLatestEnd()));
  return Number(readFileSync(file, 'utf8'));
}

/** A page is opened in the last second of the history, so its range is not aligned to any step. */
function createView(rangeSeconds: number): pages.View {
  const end = history.end - 1;
  return { start: end - rangeSeconds, end, hostCount: size.hosts };
}

function folderOf({ checkout, hasRedis }: Subject): string {
  const name = checkout === resolve(ROOT) ? 'ringwatch' : `baseline-${basename(checkout)}`;
  return join(dataFolder, hasRedis ? `${name}-redis` : name);
}

/** All folders are built first, because the clock of a served system keeps running. */
async function startServers(): Promise<void> {
  const own = { name: 'ringwatch', checkout: ROOT, hasRedis: flags.redis, writer: flags.converted };
  const checkouts = [own];
  if (baseline !== undefined)
    checkouts.push({ ...own, name: 'baseline', checkout: baseline, writer: undefined });
  if (flags.embedded) checkouts.push({ ...own, name: 'embedded store', hasRedis: false, writer: undefined });
  const prepared = [];
  for (const { name, checkout, hasRedis, writer } of checkouts) {
    const subject = { checkout, hasRedis, history };
    const stored = { ...subject, checkout: resolve(ROOT, writer ?? checkout) };
    const stage = await (writer === undefined ? prepareFolder : prepareLoaded)(stored, folderOf(stored));
    prepared.push({ name, subject, stage, isConverting: writer !== undefined });
  }
  if (!flags.redis) {
    const samples = history.countSamples(history.sealedUntil);
    const sizes = prepared.map(({ name, stage }) => ({ name, value: sumBlockBytes(stage) / samples }));
    printFigures('disk of all blocks', 'bytes per sample', sizes);
  }
  if (flags.victoria) peers.set(VICTORIA, await openVictoria(history, join(dataFolder, 'victoria')));
  if (flags.prometheus)
    peers.set('Prometheus', await openPrometheus(history, join(dataFolder, 'prometheus')));
  // This checkout starts last, so that the rows follow its conversion at once.
  const served: [string, ServedSystem][] = [];
  for (const { name, subject, stage, isConverting } of prepared.toReversed())
    served.unshift([name, await serve(subject, stage, { ...deployment, isConverting })]);
  for (const [name, system] of served) systems.set(name, system);
}

async function listContenders(row: Row, view: pages.View): Promise<Contender[]> {
  const page = await row.create(view, ROOT);
  const contenders: Contender[] = [];
  for (const [name, server] of systems)
    contenders.push({
      name,
      server,
      page: name === 'baseline' ? await row.create(view, baseline as string) : page,
    });
  if (!row.isPromql) return contenders;
  for (const [name, peer] of peers) {
    const server = { ...peer, pids: [peer.pid] };
    contenders.push({ name, server, page });
    if (name === VICTORIA && row.createFormer !== undefined)
      contenders.push({ name: `${name} with the requests of 0.4.0`, server, page: row.createFormer(view) });
  }
  return contenders;
}

async function comparePages(rangeSeconds: number): Promise<void> {
  const hours = rangeSeconds / HOUR;
  for (const row of ROWS) {
    const name = `${row.name}, ${hours > 24 ? `${hours / 24} d` : `${hours} h`}`;
    if (!rowFilter.test(name)) continue;
    const figures = await measureCpu(await listContenders(row, createView(rangeSeconds)));
    for (const system of systems.values()) system.checkClock();
    printFigures(`CPU, ${name}`, 'ms', figures);
  }
}

async function compareRule(name: string, system: ServedSystem): Promise<void> {
  const crowd = former.formerFleetCharts(createView(Math.min(CROWD_HOURS, size.hours) * HOUR));
  const { aloneMs, crowdedMs } = await measureRule(system, history.end, crowd, ROUNDS);
  system.checkClock();
  printFigures('latency, rule', 'ms', [
    { name: `${name} beside four large queries`, value: median(crowdedMs) },
    { name: `${name} alone`, value: median(aloneMs) },
  ]);
}

async function compareRows(): Promise<void> {
  for (const rangeSeconds of pages.HOST_STEPS.keys())
    if (rangeSeconds <= size.hours * HOUR) await comparePages(rangeSeconds);
  if (rowFilter.test('rule')) for (const [name, system] of systems) await compareRule(name, system);
}

turnOffSelfReports();
const env = { ...ALLOCATOR_ENV, ...(flags.browser === undefined && TIMEOUT_ENV) };
for (const [name, value] of Object.entries(env)) process.env[name] ??= value;
try {
  await startServers();
  if (flags.browser === undefined) await compareRows();
  else await measurePages(systems.get('ringwatch') as ServedSystem, history, flags.browser.split(','));
  if (Number(flags.serve) > 0) {
    for (const [name, { url, pids }] of systems)
      console.error(`fleet-history: ${name} serves ${url} with the processes ${pids.join(', ')}`);
    await delay(1_000 * Number(flags.serve));
  }
} catch (error) {
  console.error(error);
  process.exitCode = 1;
}
for (const peer of peers.values()) await peer.stop();
await stopAll();
// The exit also ends the servers of an interrupted stage.
process.exit();
