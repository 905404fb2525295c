/**
 * A Raft group as its replicas see it: one committed log, leader changes, lagging nodes, compaction and
 * snapshots. Raft itself has a separate simulation.
 */
import { Fault, randomBelow, type Random } from '@ringwatch/kernel';
import type { LogEntry, ReplicaLog } from '@ringwatch/replica';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';

/** A snapshot on disk: the parts from `writeSnapshot`, taken after the entry at `index`. */
export interface SavedState {
  readonly index: number;
  readonly parts: readonly Buffer[];
}

/** The state of a node that survives restarts. */
export interface NodeDisk {
  readonly id: number;
  /** The newest snapshot that precedes all retained entries. The node's log starts after it. */
  snapshot: SavedState | undefined;
  /** Newer snapshots, oldest first. */
  readonly waiting: SavedState[];
  /** Last entry that reached this node. */
  received: number;
}

/** The connection between one process of a node and its group. */
export interface NodeLink {
  readonly disk: NodeDisk;
  isOver: boolean;
  /** Applies the next entry. */
  readonly apply: (entry: LogEntry) => void;
  /** The node's log cannot be read for now. */
  isLogFailing: boolean;
}

interface Waiting {
  readonly index: number;
  readonly resolve: (index: number) => void;
}

/** A proposal that is in the leader's log but not yet committed. */
interface PendingProposal extends Pick<Waiting, 'resolve'> {
  readonly link: NodeLink;
  readonly data: Buffer;
  readonly reject: (error: Fault) => void;
}

const COMMIT_MS_MAX = 20;
const SLOW_COMMIT_MS_MAX = 2_000;
const APPLY_MS_MAX = 30;
/** Limit of one log read, regardless of the requested size. */
const READ_BYTES_MAX = 10_000;

export class SimulatedGroup {
  readonly entries: LogEntry[] = [];
  leader = 0;
  term = 0;
  /** While true, commits are slow. */
  isSlow = false;
  /** Uncommitted proposals in log order. */
  readonly #pendingProposals = new Set<PendingProposal>();
  #committedAtMs = 0;
  readonly #links = new Map<number, NodeLink>();
  readonly #waiting = new Map<number, Waiting[]>();

  constructor(
    private readonly time: VirtualTime,
    private readonly random: Random,
  ) {}

  get lastIndex(): number {
    return this.entries.at(-1)?.index ?? 0;
  }

  join(link: NodeLink): void {
    this.#links.set(link.disk.id, link);
    this.#waiting.set(link.disk.id, []);
    this.#deliver(link);
  }

  /** Returns the log as the process behind `link` sees it. */
  logOf(link: NodeLink, onHold: (index: number) => void): ReplicaLog {
    return {
      logId: 'simulated',
      propose: (data) => this.#propose(link, data),
      read: (from, bytesMax) => this.#read(link, from, bytesMax),
      hold: onHold,
    };
  }

  /** First index that `disk` still has. */
  firstOf({ snapshot }: NodeDisk): number {
    return (snapshot?.index ?? 0) + 1;
  }

  /**
   * Elects a new leader. A random prefix of the old leader's uncommitted proposals commits, and the rest is
   * lost.
   */
  elect(id: number): void {
    let counted = randomBelow(this.random, this.#pendingProposals.size + 1);
    for (const proposal of this.#pendingProposals) {
      if (counted-- > 0) this.#append(proposal);
      else this.#lose(proposal);
    }
    this.leader = id;
    this.term++;
  }

  #propose(link: NodeLink, data: Buffer): Promise<number> {
    return new Promise((resolve, reject) => {
      if (this.leader !== link.disk.id) {
        this.#later(link, COMMIT_MS_MAX, () =>
          reject(new Fault('unavailable', 'not the leader', { reason: 'not_leader' })),
        );
        return;
      }
      const proposal = { link, data: Buffer.from(data), resolve, reject };
      this.#pendingProposals.add(proposal);
      const { nowMs } = this.time;
      const tookMs = randomBelow(this.random, this.isSlow ? SLOW_COMMIT_MS_MAX : COMMIT_MS_MAX);
      this.#committedAtMs = Math.max(this.#committedAtMs, nowMs + tookMs);
      this.time.after(this.#committedAtMs - nowMs, () => {
        if (this.#pendingProposals.has(proposal)) this.#append(proposal);
      });
    });
  }

  #append(proposal: PendingProposal): void {
    const { link, data, resolve } = proposal;
    this.#pendingProposals.delete(proposal);
    const index = this.lastIndex + (this.random.next() < 0.05 ? 2 : 1);
    this.entries.push({ index, data });
    if (!link.isOver) this.#waiting.get(link.disk.id)?.push({ index, resolve });
    for (const other of this.#links.values()) this.#deliver(other);
  }

  #lose(proposal: PendingProposal): void {
    this.#pendingProposals.delete(proposal);
    this.#later(proposal.link, COMMIT_MS_MAX, () =>
      proposal.reject(new Fault('deadline_exceeded', 'the outcome is unknown')),
    );
  }

  /** Delivers missing entries to a node in order, with a per-node delay. */
  #deliver(link: NodeLink): void {
    const pump = (): void => {
      if (link.isOver) return;
      const next = this.#after(link.disk.received);
      if (next === undefined) return;
      link.disk.received = next.index;
      link.apply(next);
      const waiting = this.#waiting.get(link.disk.id) as Waiting[];
      for (const { index, resolve } of waiting.splice(0)) {
        if (index <= next.index) resolve(index);
        else waiting.push({ index, resolve });
      }
      pump();
    };
    this.#later(link, link.disk.id === this.leader ? 1 : APPLY_MS_MAX, pump);
  }

  #after(index: number): LogEntry | undefined {
    return this.entries[this.#position(index + 1)];
  }

  /** Returns the array position of the first entry at or after `index`. */
  #position(index: number): number {
    let low = 0;
    let high = this.entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.entries[middle] as LogEntry).index < index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #read(link: NodeLink, from: number, bytesMax: number): Promise<readonly LogEntry[]> {
    return new Promise((resolve, reject) => {
      this.#later(link, 5, () => {
        if (link.isLogFailing) return reject(new Fault('unavailable', 'input/output error'));
        if (from < this.firstOf(link.disk))
          return reject(new Fault('out_of_range', `entry ${from} is compacted`));
        const read: LogEntry[] = [];
        let bytes = 0;
        for (let at = this.#position(from); at < this.entries.length; at++) {
          const entry = this.entries[at] as LogEntry;
          if (
            entry.index > link.disk.received ||
            (read.length > 0 && bytes + entry.data.length > Math.min(bytesMax, READ_BYTES_MAX))
          )
            break;
          read.push({ index: entry.index, data: Buffer.from(entry.data) });
          bytes += entry.data.length;
        }
        resolve(read);
      });
    });
  }

  /** Runs `run` within `msMax`, unless the process has exited by then; its promises then never settle. */
  #later(link: NodeLink, msMax: number, run: () => void): void {
    this.time.after(randomBelow(this.random, msMax + 1), () => {
      if (!link.isOver) run();
    });
  }
}
