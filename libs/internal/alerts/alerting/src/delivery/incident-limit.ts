/**
 * Bounds the incidents that one failure opens. Among the alerts of one name that begin in one period, the
 * first groups are separate, and all further alerts share one group. The ledger has other keys for a shared
 * group, so the next leader assigns each alert to the same group.
 */
import type { AlertLabels } from '../rule.ts';
import type { OutgoingAlert } from './receiver-queue.ts';

const PERIOD_MS = 10 * 60_000;

/** The alert's name and period. */
export function periodKeyOf({ labels, startsAtMs }: OutgoingAlert): string {
  return `${Math.floor(startsAtMs / PERIOD_MS)} ${labels['alertname']}`;
}

/** The labels do not change when an alert fires again before its resolution is delivered. */
export function sharedLabelsOf({
  labels,
  startsAtMs,
  firstFiredAtMs = startsAtMs,
}: OutgoingAlert): AlertLabels {
  const began = new Date(firstFiredAtMs - (firstFiredAtMs % PERIOD_MS)).toISOString();
  return { alertname: labels['alertname'] ?? '', began };
}

/** @param keyPrefix the prefix of the receiver's other keys in the ledger. */
export function sharedPrefixOf(keyPrefix: string): string {
  return `${keyPrefix}shared:`;
}
