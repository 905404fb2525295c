/** Divides the input and the alerts of a rule about hosts, so that no host displaces another. */
import { HOST_LABELS } from '@ringwatch/host-measures';
import type { AlertLabels } from '../rule.ts';
import { divideByPrefix } from './prefix-shares.ts';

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

export interface HostRank {
  /** The weight that the item's host holds up to and including the item. */
  readonly held: number;
  /** Ascending ranks give a round robin over the hosts, weighted by their shares. */
  readonly rank: number;
}

export function rankByHost(items: readonly HostItem[]): HostRank[] {
  const divisors = divideByPrefix(items.map(chargedHostOf));
  const weights = new Map<string, number>();
  return items.map((item) => {
    const hostId = chargedHostOf(item);
    const held = (weights.get(hostId) ?? 0) + weighLabels(item.labels);
    weights.set(hostId, held);
    return { held, rank: held * (divisors.get(hostId) as number) };
  });
}

/** Keeps up to `countMax` items, in a round robin over their hosts. */
export function shareAmongHosts<T extends HostItem>(
  items: readonly T[],
  countMax: number,
): { readonly kept: T[]; readonly truncatedHosts: Set<string> } {
  const ranks = rankByHost(items);
  const ranked = items.map((item, i) => ({ item, ...(ranks[i] as HostRank) }));
  const kept: T[] = [];
  const truncatedHosts = new Set<string>();
  for (const { item, held } of ranked.sort((a, b) => a.rank - b.rank)) {
    if (held <= HOST_WEIGHT_MAX && kept.length < countMax) kept.push(item);
    else truncatedHosts.add(chargedHostOf(item));
  }
  return { kept, truncatedHosts };
}
