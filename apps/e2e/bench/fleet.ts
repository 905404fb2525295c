/**
 * The CPU and memory that a steady fleet costs in all processes of `ringwatch start`, in Prometheus and in
 * VictoriaMetrics.
 *
 * 1. The servers run side by side, because a machine's speed varies. Each gets a small query every 5 s.
 *    Prometheus evaluates the built-in rules too. The senders do not count.
 * 2. A short run has no flush, because ringwatch's clock is set back to the start of a window. The later work
 *    is measured separately and added once per store. Prometheus' compaction is not added.
 * 3. A new cluster balances its leaders after a minute, and agents then reconnect. The warm-up outlasts that.
 * 4. A run fails unless every server keeps pace, and its queries find every sample.
 *
 * usage: npm run bench -- fleet [--loads agents,write,scrape] [--hosts 200] [--warm 100] [--seconds 45]
 *   [--servers single,three,prometheus,victoria]
 * Further servers are `one` and `redis`. `single@CHECKOUT` runs another build.
 * `--warm 1200 --seconds 600` measures a whole window, with a full log.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { countSamples } from '../src/fleet/count-samples.ts';
import type { HostModel } from '../src/fleet/host-models.ts';
import { repeat } from '../src/fleet/schedule.ts';
import { anonymousMibOf, cpuSecondsOf } from '../src/process-usage.ts';
import { send } from '../src/prometheus/api-client.ts';
import { ROOT } from '../src/system.ts';
import { until } from '../src/until.ts';
import { measureLaterWork, type LaterWork } from './steady-fleet/later-work.ts';
import { LOADS, type Load } from './steady-fleet/loads.ts';
import { startServer, type FleetServer } from './steady-fleet/servers.ts';

const WINDOW_SECONDS = 600;
/** The start and the check take the rest of the window. */
const SHORT_SECONDS_MAX = 480;
const QUERY_EVERY_MS = 5_000;
const PACE_MIN = 0.9;

const { values: flags } = parseArgs({
  options: {
    loads: { type: 'string', default: 'agents,write,scrape' },
    servers: { type: 'string', default: 'single,three,prometheus,victoria' },
    hosts: { type: 'string', default: '200' },
    warm: { type: 'string', default: '100' },
    seconds: { type: 'string', default: '45' },
  },
});
const [hosts = 0, warmSeconds = 0, seconds = 0] = [flags.hosts, flags.warm, flags.seconds].map(Number);
const hasFlush = seconds % WINDOW_SECONDS === 0;
if (!(hosts > 0 && seconds > 0 && (hasFlush || warmSeconds + seconds <= SHORT_SECONDS_MAX)))
  throw new Error(`measure a multiple of ${WINDOW_SECONDS} s, or run at most ${SHORT_SECONDS_MAX} s in all`);

interface Contender {
  readonly server: FleetServer;
  readonly load: Load;
}

interface Usage {
  readonly cpuSeconds: number;
  readonly samples: number;
  readonly memoryMib: number;
}

/** By job, checkout and store. */
const laterWork = new Map<string, Promise<LaterWork>>();

async function laterSecondsOf(model: HostModel, { name, copies }: FleetServer): Promise<number> {
  if (copies === 0) return 0;
  const [layout, checkout = ROOT] = name.split('@');
  const hasRedis = layout === 'redis';
  const key = `${model.job} ${checkout} ${hasRedis}`;
  const work = await laterWork.getOrInsertComputed(key, () =>
    measureLaterWork(model, { checkout, hasRedis }),
  );
  console.error(`fleet: the later work of ${name}, in seconds per sample: ${JSON.stringify(work)}`);
  return copies * (work.sealing + (hasFlush ? 0 : work.flush));
}

async function measure({ server, load }: Contender): Promise<Usage> {
  const pids = server.pids();
  const total = (read: (pid: number) => number): number => pids.reduce((sum, pid) => sum + read(pid), 0);
  const before = { cpuSeconds: total(cpuSecondsOf), samples: load.delivered, ms: performance.now() };
  let memoryMib = 0;
  for (let i = 0; i < seconds; i++) {
    await delay(1_000);
    memoryMib += total(anonymousMibOf) / seconds;
  }
  const samples = load.delivered - before.samples;
  // On a saturated machine, the loop lasts longer than `seconds`.
  const elapsedMs = performance.now() - before.ms;
  const due = Math.round((hosts * load.model.series.length * elapsedMs) / load.model.intervalMs);
  if (samples < PACE_MIN * due)
    throw new Error(`${server.name} took ${samples} of ${due} samples in time: use fewer hosts or servers`);
  return { cpuSeconds: total(cpuSecondsOf) - before.cpuSeconds, samples, memoryMib };
}

async function check({ server, load }: Contender): Promise<void> {
  const names = load.model.series.map(({ name }) => name);
  const options = { hosts, names, rangeSeconds: warmSeconds + seconds + WINDOW_SECONDS };
  const hasAll = async (): Promise<boolean> =>
    (await countSamples(server.queryUrl, options)) === load.delivered;
  await until(`all ${load.delivered} samples in ${server.name}`, hasAll, { intervalMs: QUERY_EVERY_MS });
}

async function applyLoads(contenders: readonly Contender[]): Promise<Usage[]> {
  const over = new AbortController();
  const running = contenders.flatMap(({ server, load }, i) => {
    const query = { path: 'query', params: { query: `avg(${load.model.load})` } };
    const ask = (): void => void send(server.queryUrl, query).catch(console.error);
    return [
      load.run(server, Math.floor((1_000 * i) / contenders.length), over.signal),
      repeat(Date.now(), QUERY_EVERY_MS, over.signal, ask),
    ];
  });
  await delay(warmSeconds * 1_000);
  const usages = await Promise.all(contenders.map(measure)).finally(() => over.abort());
  await Promise.all(running);
  await Promise.all(contenders.map(check));
  return usages;
}

async function compare(loadName: string): Promise<void> {
  const createLoad = LOADS[loadName];
  if (createLoad === undefined)
    throw new Error(`unknown load ${loadName}: use ${Object.keys(LOADS).join(', ')}`);
  const shiftMs = -1_000 * (Math.floor(Date.now() / 1_000) % WINDOW_SECONDS);
  const contenders: Contender[] = [];
  let usages: Usage[];
  try {
    for (const name of flags.servers.split(',')) {
      const load = createLoad(hosts);
      contenders.push({
        load,
        server: await startServer(name, { scraping: await load.prepare?.(), shiftMs }),
      });
    }
    usages = await applyLoads(contenders);
  } finally {
    await Promise.all(contenders.map(({ server }) => server.stop()));
  }
  const later = await Promise.all(contenders.map(({ server, load }) => laterSecondsOf(load.model, server)));
  const cpu = new Map<string, number>();
  const memory = new Map<string, number>();
  for (const [i, { server, load }] of contenders.entries()) {
    const { cpuSeconds, samples, memoryMib } = usages[i] as Usage;
    cpu.set(server.name, 1e6 * (cpuSeconds / samples + (later[i] as number)));
    memory.set(server.name, (memoryMib * 1_024) / (hosts * load.model.series.length));
  }
  print(`${loadName}, CPU`, 's per million samples', cpu);
  print(`${loadName}, anonymous memory`, 'KiB per series', memory);
}

function print(subject: string, unit: string, byServer: ReadonlyMap<string, number>): void {
  const round = (value: number): number => Number(value.toPrecision(3));
  const reference = byServer.get('prometheus');
  for (const [server, value] of byServer) {
    const comparison =
      reference === undefined ? {} : { against: 'prometheus', ratio: round(value / reference) };
    const figure = { bench: 'fleet', name: `${subject}: ${server}`, value: round(value), unit };
    console.log(JSON.stringify({ ...figure, ...comparison }));
  }
}

for (const name of flags.loads.split(',')) await compare(name);
process.exit(0);
