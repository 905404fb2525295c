/** Counts the data points that lost a sample. A point may have many samples; `target_info` has no point. */
import type { Fault } from '@ringwatch/kernel';
import type { HostSamples } from '@ringwatch/samples';

export class RefusedPoints {
  /** By host and position, the number of each sample's data point. */
  readonly #points = new Map<string, (number | undefined)[]>();
  /** The same for only the deltas of each host, without gaps. */
  readonly #deltas = new Map<string, number[]>();
  readonly #refused = new Set<number>();
  /** By number, how many further points were added to a point. */
  readonly #added = new Map<number | undefined, number>();
  #next = 0;

  get count(): number {
    let count = 0;
    for (const point of this.#refused) count += 1 + (this.#added.get(point) ?? 0);
    return count;
  }

  /** Records that the samples of `host` from position `from` on belong to one data point. */
  addPoint({ hostId, size }: HostSamples, from: number, isDelta: boolean): void {
    const points = this.#points.get(hostId) ?? [];
    if (points.length === 0) this.#points.set(hostId, points);
    const deltas = isDelta ? this.#deltas.getOrInsert(hostId, []) : undefined;
    for (let position = from; position < size; position++) {
      points[position] = this.#next;
      deltas?.push(this.#next);
    }
    this.#next++;
  }

  /** Records a data point that has no sample of its own, because it was added to the one at `position`. */
  addMergedPoint({ hostId }: HostSamples, position: number): void {
    const point = this.#points.get(hostId)?.[position];
    this.#added.set(point, (this.#added.get(point) ?? 0) + 1);
  }

  refuse(hostId: string, position: number, count: number, faultOf?: () => Fault): void {
    const isOfDeltas = position === 0 && this.#deltas.has(hostId) && faultOf?.().reason === 'delta_conflict';
    const points = (isOfDeltas ? this.#deltas : this.#points).get(hostId) ?? [];
    for (const point of points.slice(position, position + count))
      if (point !== undefined) this.#refused.add(point);
  }
}
