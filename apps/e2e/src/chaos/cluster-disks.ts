/** One of three brokers gets a corrupt log or a full disk, and the others must keep working. */
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ChildApp } from '@ringwatch/testing';
import type { BrokerCluster } from '../cluster/broker-cluster.ts';
import { clusterAt, leave, memberAt, settled } from '../cluster/cluster-state.ts';
import { SmallDisk } from '../durability/failing-disk.ts';
import type { Load } from '../durability/report-history.ts';
import { KEYS } from '../durability/report-source.ts';
import { checkAll, QUICK, ready, startCluster } from './clusters.ts';
import { BOTH_STORES, MIB, within, type Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';

const BROKERS = 3;
/** Enough reports to fill several log segments, all of which are retained. */
const MANY = 150_000;
/** The log grows steadily in small segments, but never fills the disk by itself. */
const LOG_MIB = 256;
const SHORT_LOG_MIB = 16;
/** Close to the brokers' maximum rate, so that the log constantly needs new segments. */
const MANY_PER_SECOND = 24_000;
/** A log has allocated at most two segments in advance, each an eighth of its limit. */
const ALLOCATED_PART = 2 / 8;
/** A report takes at least the size of its values in the log. */
const REPORT_BYTES_MIN = KEYS.length * Float64Array.BYTES_PER_ELEMENT;
const REPORTS_PER_POLL = 2_000;
const ACKNOWLEDGED_WITHIN_MS = 30_000;
const WELL_WITHIN_MS = 120_000;

/** The checks in a `/readyz` response. */
type Checks = Readonly<Record<string, { readonly detail?: string }>>;

interface Damage {
  readonly name: string;
  readonly harm: (dataDir: string) => void;
}

const DAMAGES: readonly Damage[] = [
  {
    name: 'a flipped bit',
    harm: (dataDir) => {
      const [oldest] = segments(dataDir) as [string];
      const bytes = readFileSync(oldest);
      const at = Math.floor(writtenBytes(bytes) / 3);
      bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
      writeFileSync(oldest, bytes);
    },
  },
  {
    name: 'a segment cut in half',
    harm: (dataDir) => {
      const [oldest] = segments(dataDir) as [string];
      truncateSync(oldest, Math.floor(writtenBytes(readFileSync(oldest)) / 2));
    },
  },
  { name: 'a missing segment', harm: (dataDir) => rmSync(segments(dataDir).at(-2) as string) },
];

/** Lists the log's segments, oldest first. */
function segments(dataDir: string): readonly string[] {
  const folder = join(dataDir, 'raft', 'wal');
  const names = readdirSync(folder).filter((name) => /^\d+\.wal$/.test(name));
  return names.toSorted().map((name) => join(folder, name));
}

/** Returns the used length of a segment, which is preallocated with zeros. */
function writtenBytes(segment: Buffer): number {
  return segment.findLastIndex((byte) => byte !== 0) + 1;
}

export const damagedLog: Scenario = {
  rounds: DAMAGES.length,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    const cluster = await startCluster(trial, QUICK);
    const filling = trial.history.send(cluster.brokers[0] as ChildApp);
    await filling.more(trial.scaled(MANY));
    await trial.unload(filling);
    for (let round = 0; round < rounds; round++) {
      const { name, harm } = DAMAGES[round % DAMAGES.length] as Damage;
      const damaged = trial.between(0, BROKERS - 1);
      const other = cluster.brokers[(damaged + 1) % BROKERS] as ChildApp;
      const load = await trial.load(other, 1_000);
      await (cluster.brokers[damaged] as ChildApp).kill();
      harm(cluster.folderOf(damaged));
      trial.say(`${name}: ${await refusal(cluster, damaged)}`);
      await replace(cluster, damaged, other);
      if (load.isOver) throw new Error('a broker closed a stream because another broker failed');
      await trial.unload(load);
      await checkAll(trial, cluster, name);
    }
  },
};

/**
 * Returns the error of a broker that refuses to start.
 * @throws if it starts.
 */
async function refusal(cluster: BrokerCluster, index: number): Promise<string> {
  const said = await cluster.restart(index).then(
    () => undefined,
    ({ message }: Error) => /"detail":"([^"]+)/.exec(message)?.[1] ?? message,
  );
  if (said === undefined) throw new Error('a broker started with a corrupt log');
  return said;
}

/** Follows docs/operations/cluster.md: starts the broker on an empty directory and removes its old member. */
async function replace(cluster: BrokerCluster, index: number, other: ChildApp): Promise<void> {
  const before = memberAt(await clusterAt(other), cluster.brokers[index] as ChildApp);
  rmSync(cluster.folderOf(index), { recursive: true });
  await cluster.restart(index);
  await leave(other, before);
  await settled(other, BROKERS);
}

export const clusterFullDisk: Scenario = {
  rounds: 3,
  stores: BOTH_STORES,
  needsRoot: true,
  async run(trial, rounds) {
    const logMib = trial.isShort ? SHORT_LOG_MIB : LOG_MIB;
    const disks = Array.from({ length: BROKERS }, (_, i) => mountAt(trial, i, 2 * logMib));
    const cluster = await startCluster(trial, ['--log-bytes-max', String(logMib * MIB)]);
    for (let round = 1; round <= rounds; round++) {
      const full = round % BROKERS;
      const broker = cluster.brokers[full] as ChildApp;
      const other = cluster.brokers[(full + 1) % BROKERS] as ChildApp;
      const load = await trial.load(other, 1_000, trial.scaled(MANY_PER_SECOND));
      disks[full]?.fill(trial.between(0, 2 * MIB));
      trial.say(await alarm(broker, load, logMib * MIB));
      await load.more(trial.scaled(10_000));
      if (load.isOver) throw new Error('a broker closed a stream because another broker failed');
      disks[full]?.makeRoom();
      await within(WELL_WITHIN_MS, 'the end of the alarm', ready(broker));
      await trial.unload(load);
    }
    await checkAll(trial, cluster, `${rounds} full-disk rounds`);
  },
};

function mountAt({ folder, onEnd }: Trial, index: number, sizeMib: number): SmallDisk {
  const disk = new SmallDisk(join(folder, String(index), 'raft'), sizeMib);
  onEnd(() => disk.unmount());
  return disk;
}

/**
 * Returns the `log` detail of `/readyz`. The log is full only when its allocated segments are, so the limit
 * is a number of reports, which does not depend on the speed of the machine.
 * @throws if the load stalls, or if the broker reports no full disk within that number.
 */
async function alarm(broker: ChildApp, load: Load, logBytesMax: number): Promise<string> {
  const reportsMax = Math.ceil((logBytesMax * ALLOCATED_PART) / REPORT_BYTES_MIN);
  for (let reports = 0; reports < reportsMax; reports += REPORTS_PER_POLL) {
    await within(ACKNOWLEDGED_WITHIN_MS, 'the next acknowledgements', load.more(REPORTS_PER_POLL));
    if (load.isOver) throw new Error('a broker closed a stream because another broker failed');
    const { checks } = (await (await fetch(`${broker.http}/readyz`)).json()) as { readonly checks: Checks };
    if (checks['log']?.detail?.includes('cannot append')) return checks['log'].detail;
  }
  throw new Error(`the broker reported no full disk within ${reportsMax} reports`);
}
