/**
 * Decides when a sender leaves a broker that responds but does not store its reports.
 *
 * 1. Backpressure and quotas are no reason to leave.
 * 2. The sender tries each other broker quickly, once per outage. If all refuse, the partition itself is
 *    down, and the sender moves slowly, so that a fleet causes no storm of reconnects.
 */
import type { BatchAck } from '@ringwatch/contracts';
import { Fault, type Random } from '@ringwatch/kernel';
import { classifyRefusal } from './refusal-kind.ts';

/** Longer than an election. */
const QUICK_MS = 2_500;
/** Jitter extends it by up to 50%. */
const SLOW_MS = 8_000;

/** Returns the refusal in an acknowledgement that shows that the broker did not reach a leader. */
export function findUnserved({ faults }: BatchAck): Fault | undefined {
  const item =
    faults.find((fault) => classifyRefusal(fault) === 'cut-off') ??
    faults.find((fault) => classifyRefusal(fault) === 'slow-leader');
  return item && new Fault('unavailable', item.detail, { reason: item.reason });
}

export class LeavePolicy {
  #moves = 0;
  #slowMs: number | undefined;

  constructor(private readonly random: Random) {}

  /** @param waitedMs the time for which the broker has not served the refused batch. */
  shouldLeave(refusal: Fault, waitedMs: number, brokerCount: number): boolean {
    const hasUntried = this.#moves < brokerCount - 1;
    if (hasUntried && classifyRefusal(refusal) === 'cut-off') return waitedMs >= QUICK_MS;
    // A single address may be a load balancer, so a new connection can reach another broker.
    this.#slowMs ??= SLOW_MS * (1 + this.random.next() / 2);
    return waitedMs >= this.#slowMs;
  }

  recordMove(): void {
    this.#moves++;
  }

  /** Ends the outage: a batch that was refused has reached its leader. */
  recordRecovery(): void {
    this.#moves = 0;
  }
}
