/**
 * Locates each host's samples in the retained log, so that a query reads only the entries that it needs. The
 * index is not replicated: it is rebuilt as the retained log is applied.
 */
import {
  ReportStatus,
  type AppliedEntry,
  type HostRecord,
  type PartitionState,
  type SampleGroup,
} from '@ringwatch/partition';

/** The position of a group of samples: the index of its entry, and its byte offset in the block. */
export interface GroupLocation {
  readonly index: number;
  readonly at: number;
}

/** Returns the groups of an entry that were accepted. Empty for other kinds of entry. */
export function acceptedGroups({ entry, statuses }: AppliedEntry): SampleGroup[] {
  if (entry.kind !== 'samples') return [];
  return entry.block.groups().filter((_, i) => statuses[i] === ReportStatus.accepted);
}

export class SampleIndex {
  /** Entries up to this index were applied before the state was restored, and are not indexed. */
  readonly unseenIndex: number;
  /** The newest entry that has copies of earlier groups. */
  lastCopyIndex = 0;
  /** Pairs of entry index and offset, in log order. */
  readonly #byHost = new Map<HostRecord, number[]>();
  /** The oldest and newest timestamps of each entry, in Unix milliseconds. */
  readonly #spans = new Map<number, readonly [firstMs: number, lastMs: number]>();

  constructor(private readonly state: Pick<PartitionState, 'hosts' | 'appliedIndex'>) {
    this.unseenIndex = state.appliedIndex;
  }

  /** Indexes the entry that was just applied. */
  add(applied: AppliedEntry): void {
    const { entry, index } = applied;
    if (entry.kind === 'forget') this.#dropDeletedHosts();
    if (entry.kind !== 'samples') return;
    this.#spans.set(index, [entry.block.firstMs, entry.block.lastMs]);
    if (entry.block.copiedFrom > 0) this.lastCopyIndex = index;
    for (const { hostId, at } of acceptedGroups(applied)) {
      const host = this.state.hosts.get(hostId) as HostRecord;
      this.#byHost.getOrInsert(host, []).push(index, at);
    }
  }

  #dropDeletedHosts(): void {
    for (const host of this.#byHost.keys())
      if (this.state.hosts.get(host.hostId) !== host) this.#byHost.delete(host);
  }

  /** Returns the groups of a host that may have samples with startMs <= timestamp < endMs, in log order. */
  locate(host: HostRecord, startMs: number, endMs: number): GroupLocation[] {
    const pairs = this.#byHost.get(host) ?? [];
    const locations: GroupLocation[] = [];
    for (let i = 0; i < pairs.length; i += 2) {
      const index = pairs[i] as number;
      const span = this.#spans.get(index) as readonly [number, number];
      if (span[1] >= startMs && span[0] < endMs) locations.push({ index, at: pairs[i + 1] as number });
    }
    return locations;
  }

  /** Drops the entries before `firstIndex`, the first retained index. */
  trim(firstIndex: number): void {
    for (const index of this.#spans.keys()) {
      if (index >= firstIndex) break;
      this.#spans.delete(index);
    }
    for (const [host, pairs] of this.#byHost) {
      let trimmed = 0;
      while (trimmed < pairs.length && (pairs[trimmed] as number) < firstIndex) trimmed += 2;
      if (trimmed === pairs.length) this.#byHost.delete(host);
      else pairs.splice(0, trimmed);
    }
  }
}
