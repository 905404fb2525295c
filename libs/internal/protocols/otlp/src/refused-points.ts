/** Counts the data points that lost a sample. A point may have many samples; `target_info` has no point. */
import type { HostSamples } from '@ringwatch/samples';

export class RefusedPoints {
  /** By host and position, the number of each sample's data point. */
  readonly #points = new Map<string, (number | undefined)[]>();
  readonly #refused = new Set<number>();
  #next = 0;

  get count(): number {
    return this.#refused.size;
  }

  /** Records that the samples of `host` from position `from` on belong to one data point. */
  addPoint({ hostId, size }: HostSamples, from: number): void {
    const points = this.#points.get(hostId) ?? [];
    if (points.length === 0) this.#points.set(hostId, points);
    for (let position = from; position < size; position++) points[position] = this.#next;
    this.#next++;
  }

  refuse(hostId: string, position: number, count: number): void {
    const points = this.#points.get(hostId) ?? [];
    for (const point of points.slice(position, position + count))
      if (point !== undefined) this.#refused.add(point);
  }
}
