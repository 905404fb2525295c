/** Connects the switch to Redis to the broker's stores, control group and heartbeats. */
import { systemClock } from '@ringwatch/kernel/system';
import type { RaftThread } from '@ringwatch/raft-node';
import type { NextStore } from '@ringwatch/replica';
import type { HistoryMover } from '../history/history-mover.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import { StoreSwitch } from '../store-switch/store-switch.ts';
import type { OpenedStores } from './open-stores.ts';
import type { StorageOptions } from './storage-options.ts';

interface SwitchParts extends Pick<OpenedStores, 'switched' | 'mirrorAt'> {
  readonly raft: RaftThread;
  readonly control: ControlGroup;
  readonly history: HistoryMover;
}

interface OpenedSwitch {
  readonly storeSwitch: StoreSwitch;
  readonly nextStore: (partition: number) => NextStore;
}

/** @throws {Fault} without Redis after the switch. Raft is then closed. */
export async function openSwitch(
  { switched, mirrorAt, raft, control, history }: SwitchParts,
  { membership, logger, onRefused }: StorageOptions,
): Promise<OpenedSwitch> {
  try {
    if (switched.identifyRedis === undefined) await control.catchUpAlone();
    const storeSwitch = new StoreSwitch({
      ...switched,
      cutOver: () => Promise.all([switched.cutOver(), history.releaseStore()]),
      self: membership.member.id,
      control,
      peerReports: () => membership.others.conditions.flatMap(({ redis }) => redis ?? []),
      onFatal: onRefused,
      clock: systemClock,
      logger,
    });
    const nextStore: OpenedSwitch['nextStore'] = (partition) => ({
      mirrorOf: mirrorAt && ((tier) => mirrorAt(partition, tier)),
      beforeStart: (state) => storeSwitch.checkLog(state),
    });
    return { storeSwitch, nextStore };
  } catch (error) {
    await raft.close();
    throw error;
  }
}
