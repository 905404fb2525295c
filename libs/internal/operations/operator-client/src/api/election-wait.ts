/** Lets a command outlast a leader election. */
import type { Completeness } from '@ringwatch/contracts';
import { sleep, type Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { tryParseJson, type HttpResponse } from './http-request.ts';

const WAIT_MAX_MS = 10_000;
const RETRY_MS = 250;
/** A request that fails with one of these reasons had no effect, so a write can be repeated too. */
const ELECTION_REASONS = new Set(['no_leader', 'not_leader', 'proposal_dropped']);

export class ElectionWait {
  /** A lost quorum must not delay each further request of a long command. */
  #hasTimedOut = false;

  constructor(private readonly clock: Clock = systemClock) {}

  /** Repeats `request` while its response shows an election. Returns the last response. */
  async run<R>(request: () => Promise<R>, showsElection: (response: R) => boolean): Promise<R> {
    const deadlineMs = this.clock.monotonicMs() + WAIT_MAX_MS;
    for (;;) {
      const response = await request();
      if (!showsElection(response)) return response;
      if (this.clock.monotonicMs() >= deadlineMs) this.#hasTimedOut = true;
      if (this.#hasTimedOut) return response;
      await sleep(this.clock, RETRY_MS);
    }
  }
}

export function lacksLeader(response: HttpResponse): boolean {
  // Reading `text` decodes the body, which may be a piece of a block.
  if (response.status !== 503) return false;
  const { reason = '' } = (tryParseJson(response.text) ?? {}) as { readonly reason?: string };
  return ELECTION_REASONS.has(reason);
}

/** Returns whether the broker could not confirm with a leader that its replica is current. */
export function mayBeBehind({ completeness }: { readonly completeness?: Completeness | undefined }): boolean {
  return completeness?.missing.some(({ cause }) => cause === 'behind') ?? false;
}
