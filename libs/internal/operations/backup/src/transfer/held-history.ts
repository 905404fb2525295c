/** Reads measure the retention from the broker's clock, so a copy may omit the history that a hold keeps. */
import { describeDuration } from '@ringwatch/kernel';
import type { BrokerApi, Retention } from '@ringwatch/operator-client';

export interface HeldHistory {
  /** Names the omitted history and the remedy. */
  readonly description: string;
  /** True if the jump exceeds a retention, so that a copy may have none of that history. */
  readonly isWhole: boolean;
}

/** Returns undefined unless the broker holds deletion. */
export async function findHeldHistory(
  broker: Pick<BrokerApi, 'ownClock'>,
  retention: Retention = [],
): Promise<HeldHistory | undefined> {
  // A token that is limited to some hosts may still export them.
  const clock = await broker.ownClock().catch(() => undefined);
  if (!clock?.hold) return undefined;
  const { aheadMs } = clock.hold;
  return {
    description:
      `history that appears expired after an unconfirmed clock jump of ${describeDuration(aheadMs)}; ` +
      'correct the clock or run ringwatch clock confirm, and repeat the command',
    isWhole: retention.some(({ keptMs }) => aheadMs >= keptMs),
  };
}
