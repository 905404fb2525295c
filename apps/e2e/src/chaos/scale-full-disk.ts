/** A fourth broker's disk is full when partitions begin to move onto it. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import { clusterAt, memberAt, settled } from '../cluster/cluster-state.ts';
import { SmallDisk } from '../durability/failing-disk.ts';
import { QUICK, ready, startCluster } from './clusters.ts';
import { put } from './scale.ts';
import { within, type Scenario } from './scenario.ts';

const DISK_MIB = 256;
const REPORTS_PER_SECOND = 500;
const REPORTS_BEFORE = 1_000;
const REPORTED_WITHIN_MS = 60_000;
/** A move that did not stop would finish within this time. */
const STOPPED_FOR_MS = 3_000;
const SETTLED_WITHIN_MS = 90_000;
const POLL_MS = 200;

export const scaleFullDisk: Scenario = {
  rounds: 1,
  stores: ['embedded'],
  needsRoot: true,
  async run(trial) {
    const cluster = await startCluster(trial, QUICK);
    const first = cluster.brokers[0] as ChildApp;
    await within(SETTLED_WITHIN_MS, 'to settle on 3 brokers', settled(first, 3));
    await trial.backfill(first);
    await trial.checkBlocks(cluster.brokers, '3 brokers');
    const load = trial.history.send(first, REPORTS_PER_SECOND);
    await within(SETTLED_WITHIN_MS, 'the first reports', load.more(REPORTS_BEFORE));
    trial.say(`3 brokers have acknowledged ${REPORTS_BEFORE} reports`);
    const disk = new SmallDisk(cluster.folderOf(3), DISK_MIB);
    trial.onEnd(() => disk.unmount());
    await put(first, 'moves/paused');
    const target = await cluster.join();
    disk.fill(0);
    trial.say('a fourth broker has joined, and its disk is full');
    await put(first, 'moves/paused', 'DELETE');

    trial.say(await within(REPORTED_WITHIN_MS, 'a report of the stopped move', stoppedMove(target)));
    await delay(STOPPED_FOR_MS);
    const state = await clusterAt(first);
    const { id } = memberAt(state, target);
    const moved = state.partitions.findIndex(({ replicas }) => replicas.includes(id));
    if (moved >= 0) throw new Error(`partition ${moved} has moved onto a full disk`);

    disk.makeRoom();
    await within(SETTLED_WITHIN_MS, 'the end of the moves', settled(first, 4));
    await within(SETTLED_WITHIN_MS, 'the end of the alarm', ready(target));
    if (load.isOver) throw new Error('the first broker closed the stream of the load');
    await trial.unload(load);
    await trial.check([first, target], 'space freed');
  },
};

/** Waits until `/readyz` names a full disk as the cause of a stopped move, and returns that detail. */
async function stoppedMove({ http }: ChildApp): Promise<string> {
  for (; ; await delay(POLL_MS)) {
    const { checks } = (await (await fetch(`${http}/readyz`)).json()) as {
      readonly checks: Readonly<Record<string, { readonly detail?: string }>>;
    };
    const detail = Object.values(checks).find((check) => /stopped.*is full/.test(check.detail ?? ''))?.detail;
    if (detail !== undefined) return detail;
  }
}
