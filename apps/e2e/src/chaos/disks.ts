/** Scenarios with disks that are full, read-only or failing, or that lose unsynced data. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { failing, FragileDisk, logFiles, recording, SmallDisk } from '../durability/failing-disk.ts';
import { losePower, readTrace } from '../durability/power-loss.ts';
import type { Load } from '../durability/report-history.ts';
import { ensureProgram } from '../system.ts';
import { BOTH_STORES, MIB, within, type Scenario } from './scenario.ts';
import { redisCli } from './stored-in-redis.ts';
import type { Trial } from './trial.ts';

/** No rate limit: send as fast as the broker accepts. */
const UNLIMITED = 0;
const REFUSED_WITHIN_MS = 120_000;
const TAKEN_WITHIN_MS = 60_000;
const ENDED_WITHIN_MS = 60_000;
const POLL_MS = 50;
const DISK_MIB = 512;

/** A storage resource that can be filled. */
interface Space {
  readonly name: string;
  readonly fill: () => unknown;
  readonly makeRoom: () => unknown;
}

export const fullDisk: Scenario = {
  rounds: 3,
  stores: BOTH_STORES,
  needsRoot: true,
  async run(trial, rounds) {
    const disk = mountIn(trial, 'raft');
    // The log needs new segments for a while and does not reuse any.
    trial.flags = ['--log-bytes-max', String(256 * MIB)];
    const fill = (): void => disk.fill(trial.between(0, 4 * MIB));
    await fillAndFree(trial, rounds, { name: 'the log', fill, makeRoom: () => disk.makeRoom() });
  },
};

export const fullStore: Scenario = {
  rounds: 3,
  stores: BOTH_STORES,
  needsRoot: true,
  async run(trial, rounds) {
    // Reports that the store rejects fill the log, until the broker rejects reports too.
    trial.flags = ['--log-bytes-max', String(32 * MIB)];
    const { redis } = trial;
    const name = 'the store';
    if (redis === undefined) {
      const disk = mountIn(trial, 'store');
      await fillAndFree(trial, rounds, { name, fill: () => disk.fill(0), makeRoom: () => disk.makeRoom() });
    } else {
      const limit = (bytes: number) => () => redisCli(redis.port, [`CONFIG SET maxmemory ${bytes}`]);
      await fillAndFree(trial, rounds, { name, fill: limit(1), makeRoom: limit(0) });
    }
  },
};

function mountIn({ dataDir, onEnd }: Trial, part: string): SmallDisk {
  const disk = new SmallDisk(join(dataDir, part), DISK_MIB);
  onEnd(() => disk.unmount());
  return disk;
}

async function fillAndFree(trial: Trial, rounds: number, space: Space): Promise<void> {
  let broker = await trial.startBroker();
  let load = await trial.load(broker, 1_000, UNLIMITED);
  for (let round = 1; round <= rounds; round++) {
    // The broker flushes and seals this part while the space is full.
    await trial.backfill(broker);
    await space.fill();
    await within(REFUSED_WITHIN_MS, `a rejection while ${space.name} is full`, refused(load));
    await delay(trial.between(0, 3_000));
    if (round % 2 === 0) {
      await broker.kill();
      await trial.unload(load);
    }
    await space.makeRoom();
    if (round % 2 === 0) {
      broker = await trial.startBroker();
      load = trial.history.send(broker, UNLIMITED);
    }
    const { batches } = load;
    await within(TAKEN_WITHIN_MS, 'accepting reports after space was freed', load.more(10_000));
    if (load.batches === batches) throw new Error(`the broker exited: ${broker.lines.at(-1)}`);
  }
  await trial.unload(load);
  await trial.check([broker], `no room for ${space.name}, ${rounds} times`);
}

async function refused(load: Load): Promise<void> {
  const before = load.refusals.length;
  while (load.refusals.length === before && !load.isOver) await delay(POLL_MS);
}

export const readOnly: Scenario = {
  rounds: 4,
  stores: BOTH_STORES,
  needsRoot: true,
  async run(trial, rounds) {
    trial.flags = ['--log-bytes-max', String(64 * MIB)];
    const parts = trial.redis === undefined ? ['raft', 'store'] : ['raft'];
    const disks = parts.map((part) => {
      const disk = new FragileDisk(join(trial.dataDir, part), join(trial.folder, `${part}.img`), DISK_MIB);
      trial.onEnd(() => disk.unmount());
      return disk;
    });
    for (let round = 1; round <= rounds; round++) {
      const disk = disks[round % disks.length] as FragileDisk;
      const broker = await trial.startBroker();
      const load = await trial.load(broker, 3_000);
      disk.breakDown();
      // The broker either exits or continues as far as it can.
      await Promise.race([broker.ended, delay(trial.between(5_000, 10_000))]);
      await broker.kill();
      await trial.unload(load);
      disk.repair();
      const again = await trial.startBroker();
      await trial.check([again], `${round} times read-only`);
      await again.kill();
    }
  },
};

export const eio: Scenario = {
  rounds: 8,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    await ensureProgram('strace');
    trial.flags = ['--log-bytes-max', String(64 * MIB)];
    const storeFile = [join(trial.dataDir, 'store', 'data.mdb')];
    for (let round = 1; round <= rounds; round++) {
      const healthy = await trial.startBroker();
      await trial.unload(await trial.load(healthy, 500));
      await healthy.kill();
      const log = logFiles(trial.dataDir);
      const files = trial.redis === undefined ? [log, storeFile] : [log];
      const trace = join(trial.folder, `trace-${round}`);
      const call = round % 2 === 0 ? 'pwrite64' : 'fdatasync';
      const file = files[(round >> 1) % files.length] as readonly string[];
      // Calls are counted per thread. The store syncs a few times a second, across four threads.
      const callsBefore = file === storeFile ? trial.between(5, 40) : trial.between(20, 200);
      const under = failing(call, file, callsBefore, trace);
      const broker = await trial.startBroker({ under });
      const load = trial.history.send(broker, UNLIMITED);
      const code = await within(ENDED_WITHIN_MS, `the exit after EIO from ${call}`, broker.ended);
      await trial.unload(load);
      if (code <= 128) throw new Error(`EIO from ${call}: exit code ${code}; ${broker.lines.at(-1)}`);
      if (!readFileSync(trace, 'utf8').includes('EIO')) throw new Error(`no ${call} has failed`);
      const again = await trial.startBroker();
      await trial.check([again], `EIO ${round}, ${call} of ${file === storeFile ? 'the store' : 'the log'}`);
      await again.kill();
    }
  },
};

/** A trial continues until half of the requested rounds have lost data, up to this multiple of the rounds. */
const POWER_LOSSES_MAX = 10;
/** On a fast disk, hardly any kill falls between a write and its sync. */
const SYNC_DELAY_MS = 150;

export const powerLoss: Scenario = {
  rounds: 5,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    await ensureProgram('strace');
    trial.flags = ['--log-bytes-max', String(64 * MIB)];
    let costly = 0;
    // Some power losses fall between a sync and the next write, and lose nothing.
    for (let round = 1; round <= rounds || costly < rounds / 2; round++) {
      if (round > rounds * POWER_LOSSES_MAX) throw new Error(`only ${costly} power losses lost any data`);
      const trace = join(trial.folder, `trace-${round}`);
      const broker = await trial.startBroker({ under: recording(trace, SYNC_DELAY_MS) });
      const load = await trial.load(broker, 2_000, UNLIMITED);
      await broker.kill();
      await trial.unload(load);
      const lost = losePower(readTrace(trace));
      if (lost > 0) costly++;
      const again = await trial.startBroker();
      await trial.check([again], `power loss ${round}, ${lost} bytes were not synced`);
      await again.stop();
    }
  },
};
