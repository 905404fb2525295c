/**
 * Charges each process for its own CPU time, and for that of its short-lived children.
 *
 * 1. The kernel adds the whole CPU time of an exited process to the ancestor that reaps it. That is the
 *    parent, unless the parent has exited first. The part that readings have already seen is deducted.
 * 2. A process that two readings have seen is not short-lived, so its ancestor is not charged for its last
 *    seconds either. They are unknown, and at most its previous charge is deducted for them.
 * 3. A reading is not atomic, so the reaped time may appear one reading after the exit. It never appears if
 *    the parent ignores SIGCHLD.
 */
import type { ProcessStat } from './process-stat.ts';

/** Maximum ancestors that are searched for the time of an exited process. */
const ANCESTORS_MAX = 32;

type Stats = ReadonlyMap<string, ProcessStat>;

export interface CpuCharge {
  readonly stat: ProcessStat;
  /** The CPU time since the previous reading. In the first reading, it is the time since the start. */
  readonly ticks: number;
  /** Whether the process started after the previous reading. */
  readonly isNew: boolean;
}

interface Account extends CpuCharge {
  /** The estimate of the time between the last reading and the exit. */
  readonly finalTicks: number;
}

interface Exit {
  /** The ids of the ancestors, beginning with the parent. */
  readonly ancestors: readonly string[];
  readonly finalTicks: number;
  /** The time that readings have seen, and that is not deducted yet. */
  seenTicks: number;
}

export class CpuLedger {
  #accounts: ReadonlyMap<string, Account> = new Map();
  /** The exits of the previous reading whose time no ancestor had received. */
  #pending: readonly Exit[] = [];
  /** The start time of the newest process of the previous reading. */
  #newestTicks = 0;

  /** @param stats all processes by id. */
  charge(stats: Stats): ReadonlyMap<string, CpuCharge> {
    const own = new Map<string, number>();
    const reaped = new Map<string, number>();
    for (const [pid, stat] of stats) {
      const before = this.#findPrevious(pid, stat);
      // An old process that the previous reading missed counts as idle, because its time is not recent.
      if (before === undefined && stat.startTicks < this.#newestTicks) continue;
      own.set(pid, Math.max(0, stat.cpuTicks - (before?.cpuTicks ?? 0)));
      if (this.#accounts.size > 0) reaped.set(pid, Math.max(0, stat.childTicks - (before?.childTicks ?? 0)));
    }
    const exits = this.#listExits(stats);
    deduct([...this.#pending, ...exits], reaped);
    this.#pending = exits.filter(({ seenTicks }) => seenTicks > 0);
    const accounts = new Map<string, Account>();
    for (const [pid, stat] of stats) {
      const ticks = (own.get(pid) ?? 0) + (reaped.get(pid) ?? 0);
      const isKnown = this.#findPrevious(pid, stat) !== undefined;
      const isNew = !isKnown && reaped.has(pid);
      accounts.set(pid, { stat, ticks, isNew, finalTicks: isKnown ? ticks : 0 });
      this.#newestTicks = Math.max(this.#newestTicks, stat.startTicks);
    }
    this.#accounts = accounts;
    return accounts;
  }

  #findPrevious(pid: string, { startTicks }: ProcessStat): ProcessStat | undefined {
    const before = this.#accounts.get(pid)?.stat;
    return before?.startTicks === startTicks ? before : undefined;
  }

  #listExits(stats: Stats): Exit[] {
    const exits: Exit[] = [];
    for (const [pid, { stat, finalTicks }] of this.#accounts) {
      if (stats.get(pid)?.startTicks === stat.startTicks) continue;
      const ancestors: string[] = [];
      let next: string | undefined = stat.parentPid;
      while (next !== undefined && ancestors.length < ANCESTORS_MAX) {
        ancestors.push(next);
        next = this.#accounts.get(next)?.stat.parentPid;
      }
      exits.push({ ancestors, finalTicks, seenTicks: stat.cpuTicks + stat.childTicks });
    }
    return exits;
  }
}

/** Deducts the time of exited processes from `reaped`, beginning with the nearest ancestor of each. */
function deduct(exits: readonly Exit[], reaped: Map<string, number>): void {
  const take = (pid: string, ticks: number): number => {
    const taken = Math.min(ticks, reaped.get(pid) ?? 0);
    if (taken > 0) reaped.set(pid, (reaped.get(pid) ?? 0) - taken);
    return taken;
  };
  const reapers = new Map<Exit, string>();
  for (const exit of exits) {
    let mostTicks = 0;
    for (const pid of exit.ancestors) {
      const taken = take(pid, exit.seenTicks);
      exit.seenTicks -= taken;
      if (taken > mostTicks) reapers.set(exit, pid);
      mostTicks = Math.max(mostTicks, taken);
    }
  }
  // The estimates come last, so that they do not consume the time that another exit must find.
  for (const [{ finalTicks }, pid] of reapers) take(pid, finalTicks);
}
