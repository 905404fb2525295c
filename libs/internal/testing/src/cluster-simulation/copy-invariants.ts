/** The invariants of the stored history. They use the brokers' disks, not the cluster's own records. */
import type { ControlState } from '@ringwatch/cluster';
import type { HistoryCopy } from './simulated-history.ts';

/** A broker's disk. */
export interface CopyHolder {
  readonly node: { readonly id: number };
  readonly member: { readonly id: string; readonly zone: string };
  readonly copies: ReadonlyMap<number, HistoryCopy>;
}

export interface CopyWorld {
  readonly partitions: number;
  readonly brokers: ReadonlyMap<number, CopyHolder>;
  readonly fail: (message: string) => void;
}

const REPLICAS = 3;

export class CopyInvariants {
  /** The records that any replica has applied, by partition. */
  readonly committed: readonly Set<number>[];
  /** The records whose writes were acknowledged, by partition, in order of acknowledgement. */
  readonly acknowledged: readonly number[][];
  readonly counts = { drops: 0, returns: 0 };
  /** The smallest replica count of any map. It is below three while too few members are up. */
  #replicasMin = REPLICAS;
  /** Destroyed machines that the cluster has recovered from. Until then, their copies still count. */
  readonly #replaced = new Set<CopyHolder>();
  readonly #dropped = new Set<string>();

  constructor(private readonly world: CopyWorld) {
    this.committed = Array.from({ length: world.partitions }, () => new Set());
    this.acknowledged = Array.from({ length: world.partitions }, () => []);
  }

  /** Called when a broker applies a map. */
  mapped({ map }: ControlState): void {
    for (const ids of map.replicas) this.#replicasMin = Math.min(this.#replicasMin, ids.length);
  }

  /** Called when the cluster has converged on its active members. */
  converged({ members, map }: ControlState, isDestroyed: (broker: CopyHolder) => boolean): void {
    this.#replicasMin = Math.min(REPLICAS, ...map.replicas.map(({ length }) => length));
    for (const broker of this.world.brokers.values())
      if (isDestroyed(broker) && members.get(broker.member.id)?.state !== 'active')
        this.#replaced.add(broker);
  }

  /** Called when a broker starts a new copy. */
  opened({ member }: CopyHolder, partition: number): void {
    if (this.#dropped.has(`${member.id}/${partition}`)) this.counts.returns++;
  }

  /** Called before a broker deletes its history of a partition. */
  drops(broker: CopyHolder, partition: number): void {
    const copy = broker.copies.get(partition);
    if (copy === undefined) return;
    this.counts.drops++;
    const { id } = broker.member;
    this.#dropped.add(`${id}/${partition}`);
    const others = [...this.world.brokers.values()]
      .filter((other) => other !== broker && !this.#replaced.has(other))
      .flatMap(({ copies }) => copies.get(partition) ?? []);
    const complete = others.filter(({ wasComplete }) => wasComplete).length;
    if (copy.wasComplete && complete < this.#replicasMin)
      this.world.fail(
        `${id} deletes partition ${partition} while only ${complete} other copies are complete`,
      );
  }

  /** Returns the reason why a partition lacks exactly its complete copies, or undefined if it has them. */
  pendingReason({ members, map }: ControlState, partition: number): string | undefined {
    const active = [...this.world.brokers.values()].filter(({ member }) => {
      return members.get(member.id)?.state === 'active';
    });
    const wanted = (map.replicas[partition] ?? []).toSorted();
    // A copy that was abandoned before it received anything has left nothing on the disk.
    const holders = active.filter(({ copies, member }) => {
      const copy = copies.get(partition);
      return copy !== undefined && (copy.watermark > 0 || wanted.includes(member.id));
    });
    const ids = holders.map(({ member }) => member.id).toSorted();
    if (ids.join() !== wanted.join() || ids.length !== Math.min(REPLICAS, active.length))
      return `partition ${partition} is stored on ${ids.join()}, and assigned to ${wanted.join()}`;
    const zonesOf = (brokers: readonly CopyHolder[]): number => new Set(brokers.map(zoneOf)).size;
    if (zonesOf(holders) < Math.min(REPLICAS, zonesOf(active)))
      return `partition ${partition} is in only ${zonesOf(holders)} of ${zonesOf(active)} zones`;
    const gapped = holders.find(({ copies }) => copies.get(partition)?.gapUntil !== 0);
    return gapped && `${gapped.member.id} has a gap in partition ${partition}`;
  }

  /** Checks that every copy of a quiet, converged cluster has every acknowledged write. */
  checkNothingLost({ map }: ControlState): void {
    for (const { member, copies } of this.world.brokers.values()) {
      for (const [partition, { records }] of copies) {
        if (map.replicas[partition]?.includes(member.id) !== true) continue;
        const lost = this.acknowledged[partition]?.find((index) => !records.has(index));
        if (lost !== undefined)
          this.world.fail(`${member.id} lacks acknowledged write ${lost} of partition ${partition}`);
      }
    }
  }
}

const zoneOf = ({ member }: CopyHolder): string => member.zone;
