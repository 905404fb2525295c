/**
 * CPU, memory and disk I/O of the notable programs, summed by program, user and container.
 *
 * 1. These labels of a process rarely change after its start, so they are read at growing intervals.
 * 2. `/proc/PID/io` is readable only for the agent's own user, unless the agent has capabilities. A program
 *    has I/O series if the file of any of its processes is readable.
 * 3. The kernel adds the I/O of an exited process to its parent. The part that was already reported for the
 *    child is subtracted, so the parent is charged only for what no reading has seen.
 */
import { findContainer } from '../containers/container-cgroups.ts';
import { addIo, NO_IO, subtractIo, type DiskIo } from '../extra/disk-io.ts';
import type { Reading } from '../extra/extra-source.ts';
import { NotableGroups, type Load } from '../extra/notable.ts';
import { READ_BYTES, readOnThread, readStart } from '../read-text.ts';
import type { ProcessStat } from './process-stat.ts';
import { nameProgram } from './script-name.ts';
import { seriesKeyOf } from './series-keys.ts';
import type { UserNames } from './user-names.ts';

/** The number of programs that an idle machine reports. */
const LARGEST_PROGRAMS = 4;
/** A Java class path can precede the main class. */
const COMMAND_LINE_BYTES_MAX = 64 * 1024;
/** Maximum exited ancestors through which the I/O of an exited process is followed. */
const ANCESTORS_MAX = 32;

/** A process in the current reading. */
export interface ProcessUsage {
  readonly stat: ProcessStat;
  /** CPU time since the previous reading. */
  readonly cpuSeconds: number;
  readonly bytes: number;
  /** Whether the process started after the previous reading. */
  readonly isNew: boolean;
}

/** The series of a program, user and container. */
type ProgramKeys = Readonly<Record<'cpu' | 'memory' | 'read' | 'written', string>>;

interface TrackedProcess {
  stat: ProcessStat;
  /** The number of readings that have seen the process under its current name. */
  readings: number;
  keys: ProgramKeys | undefined;
  /** The I/O that is accounted for. It is undefined until the file has been read. */
  io: DiskIo | undefined;
  /** The I/O of exited children that was accounted for under their own names. */
  inheritedIo: DiskIo;
  ioState: 'active' | 'idle' | 'unreadable';
}

interface ProgramUsage {
  readonly keys: ProgramKeys;
  cpuSeconds: number;
  bytes: number;
  io: DiskIo | undefined;
}

export class Programs {
  readonly #proc: string;
  readonly #users: UserNames;
  readonly #notable = new NotableGroups(LARGEST_PROGRAMS);
  readonly #tracked = new Map<string, TrackedProcess>();
  /** The container of process 1. It is the reported machine, so its programs have no container. */
  #machine: Promise<string | undefined> | undefined;
  #previousMs = Number.NaN;

  constructor(proc: string, users: UserNames) {
    this.#proc = proc;
    this.#users = users;
  }

  /** @param processes all processes by id. */
  async read(processes: ReadonlyMap<string, ProcessUsage>, nowMs: number): Promise<Reading> {
    this.#removeExited(processes);
    const programs = new Map<string, ProgramUsage>();
    for (const [pid, { stat, cpuSeconds, bytes, isNew }] of processes) {
      const tracked = this.#tracked.get(pid) ?? this.#track(pid, stat, isNew);
      const hasRun = stat.cpuTicks !== tracked.stat.cpuTicks || stat.childFaults !== tracked.stat.childFaults;
      tracked.readings = stat.name === tracked.stat.name ? tracked.readings + 1 : 1;
      tracked.stat = stat;
      const isDue = Number.isInteger(Math.log2(tracked.readings));
      if (isDue) tracked.keys = (await this.#identify(pid, stat)) ?? tracked.keys;
      const { keys, ioState } = tracked;
      if (keys === undefined) continue;
      const needsIo = isDue || ioState === 'active' || (ioState === 'idle' && hasRun);
      const io = needsIo && !stat.isKernelThread ? await this.#readIo(pid, tracked) : NO_IO;
      const program = programs.get(keys.cpu) ?? { keys, cpuSeconds: 0, bytes: 0, io: undefined };
      program.cpuSeconds += cpuSeconds;
      program.bytes += bytes;
      if (tracked.ioState !== 'unreadable') program.io = addIo(program.io ?? NO_IO, io);
      programs.set(keys.cpu, program);
    }
    return this.#toReading(programs, nowMs);
  }

  #track(pid: string, stat: ProcessStat, isNew: boolean): TrackedProcess {
    const io = isNew ? NO_IO : undefined;
    const tracked: TrackedProcess = {
      stat,
      readings: 0,
      keys: undefined,
      io,
      inheritedIo: NO_IO,
      ioState: 'unreadable',
    };
    this.#tracked.set(pid, tracked);
    return tracked;
  }

  #removeExited(processes: ReadonlyMap<string, ProcessUsage>): void {
    const exited = new Map<string, TrackedProcess>();
    for (const [pid, tracked] of this.#tracked)
      if (processes.get(pid)?.stat.startTicks !== tracked.stat.startTicks) exited.set(pid, tracked);
    for (const pid of exited.keys()) this.#tracked.delete(pid);
    for (const { stat, io = NO_IO } of exited.values()) {
      let heirPid = stat.parentPid;
      for (let i = 0; i < ANCESTORS_MAX && exited.has(heirPid); i++)
        heirPid = exited.get(heirPid)?.stat.parentPid ?? '';
      const heir = this.#tracked.get(heirPid);
      if (heir !== undefined) heir.inheritedIo = addIo(heir.inheritedIo, io);
    }
  }

  /** Returns undefined if the process has exited, even if its parent has not reaped it yet. */
  async #identify(pid: string, stat: ProcessStat): Promise<ProgramKeys | undefined> {
    if (stat.isKernelThread) return formatKeys(stat.name, 'root');
    const commandLine = await this.#readCommandLine(pid);
    const user = commandLine === '' ? undefined : await this.#users.findOwner(pid);
    if (user === undefined) return undefined;
    this.#machine ??= this.#readContainer('1');
    const machine = await this.#machine;
    const container = await this.#readContainer(pid);
    return formatKeys(nameProgram(stat.name, commandLine), user, container === machine ? '' : container);
  }

  async #readContainer(pid: string): Promise<string | undefined> {
    return findContainer((await readOnThread(`${this.#proc}/${pid}/cgroup`)) ?? '');
  }

  async #readCommandLine(pid: string): Promise<string> {
    const path = `${this.#proc}/${pid}/cmdline`;
    const start = (await readOnThread(path)) ?? '';
    if (Buffer.byteLength(start) < READ_BYTES) return start;
    return readStart(path, COMMAND_LINE_BYTES_MAX).catch(() => '');
  }

  /** Returns the I/O since the previous call. */
  async #readIo(pid: string, tracked: TrackedProcess): Promise<DiskIo> {
    const text = (await readOnThread(`${this.#proc}/${pid}/io`)) ?? '';
    const [, read, written] = /^read_bytes: (\d+)\nwrite_bytes: (\d+)$/m.exec(text) ?? [];
    if (read === undefined) {
      tracked.ioState = 'unreadable';
      return NO_IO;
    }
    const total = { readBytes: Number(read), writtenBytes: Number(written) };
    const increase = subtractIo(total, addIo(tracked.io ?? total, tracked.inheritedIo));
    tracked.io = total;
    tracked.inheritedIo = NO_IO;
    tracked.ioState = increase.readBytes + increase.writtenBytes > 0 ? 'active' : 'idle';
    return increase;
  }

  #toReading(programs: ReadonlyMap<string, ProgramUsage>, nowMs: number): Reading {
    const seconds = (nowMs - this.#previousMs) / 1_000 || Number.NaN;
    this.#previousMs = nowMs;
    const values = new Map<string, number>();
    const loads = new Map<string, Load>();
    for (const [id, { keys, cpuSeconds, bytes, io }] of programs) {
      const cores = Math.round((cpuSeconds / seconds) * 1e4) / 1e4;
      const { readBytes, writtenBytes } = io ?? NO_IO;
      loads.set(id, { cores, bytes, ioBytesPerSecond: (readBytes + writtenBytes) / seconds });
      values.set(keys.cpu, cores);
      values.set(keys.memory, bytes);
      if (io === undefined) continue;
      values.set(keys.read, Math.round(readBytes / seconds));
      values.set(keys.written, Math.round(writtenBytes / seconds));
    }
    const listKeys = (ids: ReadonlySet<string>): string[] =>
      [...ids].flatMap((id) => Object.values(programs.get(id)?.keys ?? {})).filter((key) => values.has(key));
    const { notable, leaders } = this.#notable.update(loads, nowMs);
    const selected = listKeys(notable);
    return { values, leading: listKeys(leaders), select: () => selected };
  }
}

function formatKeys(program: string, user: string, container = ''): ProgramKeys {
  const labels = { program, user, container };
  return {
    cpu: seriesKeyOf('program_cpu_ratio', labels),
    memory: seriesKeyOf('program_resident_bytes', labels),
    read: seriesKeyOf('program_read_bytes_per_second', labels),
    written: seriesKeyOf('program_written_bytes_per_second', labels),
  };
}
