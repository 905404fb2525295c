/** Reads the brokers' clocks and their holds on deletion. */
import type { Cluster } from '@ringwatch/contracts';
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { formatTime } from '@ringwatch/health';
import { ALLOWANCE_MS } from '@ringwatch/kernel';
import { Failure, type BrokerApi } from '@ringwatch/operator-client';
import { nameOf } from './cluster-view.ts';

export type BrokerClock = BrokerResponses['getClock'];

export interface MemberClock {
  readonly broker: string;
  /** Absent if the request has failed with `error`. */
  readonly clock?: BrokerClock;
  readonly error?: string;
}

/** Sends `request` to each member. By default, it reads the member's clock. */
export function readClocks(
  api: BrokerApi,
  { members }: Pick<Cluster, 'members'>,
  request = (member: BrokerApi): Promise<unknown> => member.ownClock(),
): Promise<MemberClock[]> {
  const requests = members.map(async (member): Promise<MemberClock> => {
    const broker = nameOf(members, member.id);
    try {
      return { broker, clock: (await request(api.member(member))) as BrokerClock };
    } catch (error) {
      return { broker, error: (error as Error).message };
    }
  });
  return Promise.all(requests);
}

/** For commands that drop expired data by this machine's clock. @throws {Failure} if the broker disagrees. */
export async function checkOwnClock(api: Pick<BrokerApi, 'ownClock'>, operation: string): Promise<void> {
  const clock = await api.ownClock();
  if (Math.abs(Date.now() - clock.guardedMs) <= ALLOWANCE_MS) return;
  throw new Failure(
    `cannot ${operation}: this machine's clock shows ${formatTime(Date.now())}, but the broker expires ` +
      `data as of ${formatTime(clock.guardedMs)}; correct the wrong clock, or see ringwatch clock`,
  );
}
