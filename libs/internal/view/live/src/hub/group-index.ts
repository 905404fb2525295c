/**
 * The channel groups of a hub. Groups whose filter lists host ids are indexed by those ids, so a batch costs
 * nothing for the groups of other hosts.
 */
import type { LiveReport } from '../live-report.ts';
import type { Batch, ChannelGroup } from './channel-group.ts';

export class GroupIndex {
  readonly #byKey = new Map<string, ChannelGroup>();
  readonly #byHost = new Map<string, Set<ChannelGroup>>();
  /** The groups that may match any host. */
  readonly #unindexed = new Set<ChannelGroup>();

  get size(): number {
    return this.#byKey.size;
  }

  get(key: string): ChannelGroup | undefined {
    return this.#byKey.get(key);
  }

  values(): Iterable<ChannelGroup> {
    return this.#byKey.values();
  }

  add(group: ChannelGroup): void {
    const { ids } = group.channel.filter;
    this.#byKey.set(group.key, group);
    if (ids === undefined) this.#unindexed.add(group);
    for (const id of ids ?? []) this.#byHost.set(id, (this.#byHost.get(id) ?? new Set()).add(group));
  }

  delete(group: ChannelGroup): void {
    this.#byKey.delete(group.key);
    this.#unindexed.delete(group);
    for (const id of group.channel.filter.ids ?? []) {
      const groups = this.#byHost.get(id);
      groups?.delete(group);
      if (groups?.size === 0) this.#byHost.delete(id);
    }
  }

  /** Returns the groups that `batch` may affect, each with the reports that it may match. */
  route({ reports, deleted }: Batch): Map<ChannelGroup, readonly LiveReport[]> {
    const own = new Map<ChannelGroup, LiveReport[]>();
    if (reports.length + deleted.size === 0) return own;
    for (const hostId of deleted) for (const group of this.#byHost.get(hostId) ?? []) own.set(group, []);
    for (const report of reports) {
      for (const group of this.#byHost.get(report.hostId) ?? []) {
        if (own.get(group)?.push(report) === undefined) own.set(group, [report]);
      }
    }
    const routes: Map<ChannelGroup, readonly LiveReport[]> = own;
    for (const group of this.#unindexed) routes.set(group, reports);
    return routes;
  }
}
