/**
 * Measures the load of each partition while this broker leads the control group, and proposes other
 * preferred leaders if the load stays uneven. Partition leaders then hand over, as after any new map.
 *
 * 1. A decision needs consecutive samples under one map, in a cluster without failures, maintenance or moves.
 * 2. A proposal names the next epoch, so it has no effect if the map has changed meanwhile.
 * 3. Each proposal is followed by a cool-down, which bounds the transfers under a load that keeps shifting.
 */
import {
  BALANCE_THRESHOLDS,
  planLeaders,
  type BalanceThresholds,
  type ControlPort,
  type ControlState,
  type LoadSample,
} from '@ringwatch/cluster';
import type { BrokerLoad } from '@ringwatch/contracts';
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';

export interface BalancePolicy extends BalanceThresholds {
  /** The samples that must agree. There is one per pass. */
  readonly samples: number;
  readonly coolDownPasses: number;
}

export const BALANCE_POLICY: BalancePolicy = { ...BALANCE_THRESHOLDS, samples: 5, coolDownPasses: 30 };

export interface LeaderBalancerOptions {
  readonly control: Pick<ControlPort, 'state' | 'propose'> & {
    readonly group: { readonly isLeader: boolean };
  };
  readonly loads: { read(): Promise<{ readonly brokers: readonly Pick<BrokerLoad, 'id' | 'replicas'>[] }> };
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Reading {
  readonly epoch: number;
  readonly atMs: number;
  /** By partition, from its preferred leader. NaN if that broker is silent. */
  readonly appliedBytes: readonly number[];
}

export class LeaderBalancer {
  #last: Reading | undefined;
  #samples: readonly LoadSample[] = [];
  #coolDownPasses = 0;

  constructor(
    private readonly options: LeaderBalancerOptions,
    private readonly policy: BalancePolicy = BALANCE_POLICY,
  ) {}

  /** Never rejects. An interval of 0 turns balancing off. */
  async run(intervalMs: number, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.options;
    if (intervalMs === 0) return;
    for (;;) {
      await sleep(clock, intervalMs, signal);
      if (signal.aborted) return;
      await this.pass().catch((error: unknown) =>
        logger.debug({ fault: toFault(error).detail }, 'cannot balance the leaders'),
      );
    }
  }

  async pass(): Promise<void> {
    const { control, logger } = this.options;
    this.#coolDownPasses = Math.max(0, this.#coolDownPasses - 1);
    const reading = control.group.isLeader ? await this.#read() : undefined;
    const sample = this.#last && reading && sampleBetween(this.#last, reading);
    this.#last = reading;
    this.#samples = sample === undefined ? [] : [...this.#samples, sample].slice(-this.policy.samples);
    if (this.#samples.length < this.policy.samples || this.#coolDownPasses > 0) return;
    const entry = planLeaders(control.state, this.#samples, this.policy);
    if (entry === undefined) return;
    // Set first, because a proposal that fails may still be committed.
    this.#coolDownPasses = this.policy.coolDownPasses;
    await control.propose(entry);
    logger.info(
      { epoch: control.state.map.epoch },
      'changed the preferred leaders to balance the write load',
    );
  }

  async #read(): Promise<Reading | undefined> {
    const { control, loads, clock } = this.options;
    const { brokers } = await loads.read();
    if (!isSteady(control.state)) return undefined;
    const { epoch, replicas } = control.state.map;
    const appliedBytes = replicas.map(([leader], partition) => {
      const load = brokers.find(({ id }) => id === leader);
      return load?.replicas.find((one) => one.partition === partition)?.appliedBytes ?? Number.NaN;
    });
    return { epoch, atMs: clock.monotonicMs(), appliedBytes };
  }
}

function isSteady({ arePaused, members, map, placements }: ControlState): boolean {
  const areReady = [...members.values()].every((one) => one.state === 'active' && one.inMaintenance !== true);
  const arePlaced = map.replicas.every((ids, partition) =>
    ids.every((id) => placements[partition]?.replicas.includes(id)),
  );
  return !arePaused && areReady && arePlaced;
}

/** Undefined if a counter is unknown, or was reset by a restart. */
function sampleBetween(before: Reading, after: Reading): LoadSample | undefined {
  const seconds = (after.atMs - before.atMs) / 1_000;
  const rates = after.appliedBytes.map((bytes, i) => (bytes - (before.appliedBytes[i] as number)) / seconds);
  return before.epoch === after.epoch && rates.every((rate) => rate >= 0) ? rates : undefined;
}
