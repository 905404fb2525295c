/**
 * Divides the series limit of a full host among its scrape targets and its metrics. They often have the same
 * sender, so a share per sender would not protect them from each other.
 */
import { Holdings, Shares } from '@ringwatch/kernel';
import { metricName } from '@ringwatch/metrics';
import { labelLookupOf } from '@ringwatch/samples';

export class HostShares {
  readonly #targets: Shares;
  readonly #metrics: Shares;

  /**
   * @param keys the host's active and proposed floats.
   * @param size their number as the caller counts it, by which it detects a change.
   */
  constructor(
    readonly limit: number,
    keys: readonly string[],
    public size: number,
  ) {
    this.#targets = divideBy(targetOf, limit, keys);
    this.#metrics = divideBy(metricName, limit, keys);
  }

  /** The result of a rule may have the labels of the largest target, but does not come from it. */
  admits(key: string, isDerived: boolean): boolean {
    if (!this.#metrics.admits(metricName(key))) return false;
    return isDerived || this.#targets.admits(targetOf(key));
  }

  charge(key: string): void {
    this.size++;
    this.#metrics.charge(metricName(key), 1);
    this.#targets.charge(targetOf(key), 1);
  }
}

function divideBy(groupOf: (key: string) => string, limit: number, keys: readonly string[]): Shares {
  const holdings = new Holdings();
  for (const key of keys) holdings.add(groupOf(key), 1);
  return new Shares(limit, keys.length, () => holdings);
}

function targetOf(key: string): string {
  const label = labelLookupOf(key);
  return `${label('job') ?? ''} ${label('instance') ?? ''}`;
}
