/** Chooses the series that one selector of a rule about hosts reads. */
import { hash } from 'node:crypto';
import { alertIdOf } from '@ringwatch/cluster';
import { HOST_KEY } from '@ringwatch/host-measures';
import { METRIC_NAME } from '@ringwatch/promql';
import type { AlertLabels } from '../rule.ts';
import { weighLabels } from './host-shares.ts';

/** Weights of series, per selector. */
export interface InputQuota {
  readonly perHost: number;
  /** The hosts share this surplus in the order in which they are read. */
  readonly surplus: number;
}

export const INPUT_QUOTA: InputQuota = { perHost: 256, surplus: 10_000 };
/** For a second attempt, when so many hosts use their quota that the query exceeds a limit. */
export const REDUCED_INPUT_QUOTA: InputQuota = { perHost: 16, surplus: 0 };

export interface InputPolicy {
  readonly quota: InputQuota;
  /** The {@link digestAlert} of each alert whose `ALERTS` series the rule may read. */
  readonly alertDigests: readonly string[];
}

const DIGEST_CHARACTERS = 16;

/** An alert and its `ALERTS` series have the same digest. */
export function digestAlert(labels: AlertLabels): string {
  const { [METRIC_NAME]: _name, alertstate: _state, ...identity } = labels;
  return hash('sha256', alertIdOf(identity), 'base64').slice(0, DIGEST_CHARACTERS);
}

export class InputFilter {
  readonly #alertDigests: ReadonlySet<string>;
  readonly #weights = new Map<string, number>();
  readonly #perHost: number;
  #surplus: number;

  /** @param onTruncated is called for each series that exceeds the quota. */
  constructor(
    { quota, alertDigests }: InputPolicy,
    private readonly onTruncated: (hostId: string) => void,
  ) {
    this.#alertDigests = new Set(alertDigests);
    this.#perHost = quota.perHost;
    this.#surplus = quota.surplus;
  }

  admits(hostId: string, labels: AlertLabels): boolean {
    // Rules overwrite this label, which would turn two series into duplicates.
    if (HOST_KEY in labels) return false;
    if (labels[METRIC_NAME] === 'ALERTS') return this.#isOwnAlert(labels);
    const weight = weighLabels(labels);
    const held = (this.#weights.get(hostId) ?? 0) + weight;
    if (held <= this.#perHost) {
      this.#weights.set(hostId, held);
      return true;
    }
    if (weight > this.#surplus) {
      this.onTruncated(hostId);
      return false;
    }
    this.#surplus -= weight;
    return true;
  }

  #isOwnAlert(labels: AlertLabels): boolean {
    const { alertstate } = labels;
    if (alertstate !== 'pending' && alertstate !== 'firing') return false;
    return this.#alertDigests.has(digestAlert(labels));
  }
}
