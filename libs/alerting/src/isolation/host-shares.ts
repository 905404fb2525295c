/** Divides the input and the alerts of a rule about hosts, so that no host displaces another. */
import { HOST_LABELS } from '@ringwatch/host-measures';
import type { AlertLabels } from '../rule.ts';

/** The weight of the alerts that one host can raise in one rule. */
export const HOST_WEIGHT_MAX = 1_000;
const CHARACTERS_PER_WEIGHT = 512;
/** Rules apply a regular expression to the labels that name a host, so their length costs more. */
const HOST_CHARACTERS_PER_WEIGHT = 128;

export interface HostItem {
  readonly labels: AlertLabels;
  readonly hostId?: string | undefined;
}

/** An ordinary series or alert weighs 1, and long labels add to that. */
export function weighLabels(labels: AlertLabels): number {
  let weight = 1;
  for (const name in labels)
    weight += (name.length + (labels[name] as string).length) / CHARACTERS_PER_WEIGHT;
  for (const name of HOST_LABELS) weight += (labels[name]?.length ?? 0) / HOST_CHARACTERS_PER_WEIGHT;
  return Math.floor(weight);
}

/** Committed alerts lack `hostId`, so a new leader uses `instance` until it has evaluated them. */
export function chargedHostOf({ hostId, labels }: HostItem): string {
  return hostId ?? labels['instance'] ?? '';
}

/** Returns the weight that each item's host holds up to that item. Ascending ranks give a round robin. */
export function rankByHost(items: Iterable<HostItem>): number[] {
  const weights = new Map<string, number>();
  return Array.from(items, (item) => {
    const hostId = chargedHostOf(item);
    const rank = (weights.get(hostId) ?? 0) + weighLabels(item.labels);
    weights.set(hostId, rank);
    return rank;
  });
}

/** Keeps up to `countMax` items, in a round robin over their hosts. */
export function shareAmongHosts<T extends HostItem>(
  items: readonly T[],
  countMax: number,
): { readonly kept: T[]; readonly truncatedHosts: Set<string> } {
  const ranks = rankByHost(items);
  const ranked = items.map((item, i) => ({ item, rank: ranks[i] as number }));
  const kept: T[] = [];
  const truncatedHosts = new Set<string>();
  for (const { item, rank } of ranked.sort((a, b) => a.rank - b.rank)) {
    if (rank <= HOST_WEIGHT_MAX && kept.length < countMax) kept.push(item);
    else truncatedHosts.add(chargedHostOf(item));
  }
  return { kept, truncatedHosts };
}
