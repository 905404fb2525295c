/** Groups hosts by the values of one or two labels for the map. */
import { naturalOrder } from '../format/natural-order.ts';
import { shownName } from '../shell/shown-name.ts';
import type { FleetHost } from './fleet-store.ts';

export interface HostGroup {
  /** The group's title, such as `rack r7` or `no rack`. Empty for the root. */
  readonly title: string;
  /** Its hosts, in order. */
  readonly hosts: readonly FleetHost[];
  /** Subgroups by the next label. Empty for the innermost groups. */
  readonly parts: readonly HostGroup[];
}

/** Groups `hosts` by `labels`, outermost first. Values are in natural order; unlabelled hosts come last. */
export function groupHosts(hosts: readonly FleetHost[], labels: readonly string[], title = ''): HostGroup {
  const [label, ...inner] = labels;
  if (label === undefined) return { title, hosts, parts: [] };
  const byValue = new Map<string | undefined, FleetHost[]>();
  for (const host of hosts) {
    const value = Object.hasOwn(host.labels, label) ? host.labels[label] : undefined;
    const same = byValue.get(value);
    if (same === undefined) byValue.set(value, [host]);
    else same.push(host);
  }
  const values = [...byValue.keys()].sort(byLabelValue);
  const parts = values.map((value) => groupHosts(byValue.get(value) ?? [], inner, groupTitle(label, value)));
  return { title, hosts: parts.flatMap((part) => part.hosts), parts };
}

/** Returns `rack r7`, or `no rack` for hosts without the label. Invisible characters are marked. */
export function groupTitle(label: string, value: string | undefined): string {
  return value === undefined ? `no ${shownName(label)}` : `${shownName(label)} ${shownName(value)}`;
}

/** Returns the sorted names of all labels that any of the hosts has. */
export function labelNames(hosts: readonly FleetHost[]): readonly string[] {
  const names = new Set<string>();
  for (const { labels } of hosts) for (const name in labels) names.add(name);
  names.delete('synthetic');
  return [...names].sort();
}

function byLabelValue(a: string | undefined, b: string | undefined): number {
  if (a === undefined) return b === undefined ? 0 : 1;
  return b === undefined ? -1 : naturalOrder(a, b) || (a < b ? -1 : 1);
}
