import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { CpuLedger } from './cpu-ledger.ts';
import type { ProcessStat } from './process-stat.ts';

type Process = { -readonly [Field in keyof ProcessStat]: ProcessStat[Field] };

/** The kernel's accounting of CPU time. Process 1 adopts orphans. */
class Kernel {
  readonly processes = new Map<string, Process>();
  readonly #ledger = new CpuLedger();
  #started = 0;

  constructor() {
    this.fork('0');
  }

  fork(parentPid: string): string {
    const startTicks = ++this.#started;
    const counts = { cpuTicks: 0, childTicks: 0, childFaults: 0, residentPages: 1 };
    this.processes.set(`${startTicks}`, {
      name: 'p',
      isKernelThread: false,
      parentPid,
      startTicks,
      ...counts,
    });
    return `${startTicks}`;
  }

  run(pid: string, ticks: number): void {
    this.#get(pid).cpuTicks += ticks;
  }

  /** Removes a process, and returns a function that adds its time to its parent. */
  exit(pid: string): () => void {
    const { parentPid, cpuTicks, childTicks } = this.#get(pid);
    this.processes.delete(pid);
    for (const child of this.processes.values()) if (child.parentPid === pid) child.parentPid = '1';
    return () => void (this.#get(parentPid).childTicks += cpuTicks + childTicks);
  }

  runChild(parentPid: string, ticks: number): void {
    const child = this.fork(parentPid);
    this.run(child, ticks);
    this.exit(child)();
  }

  /** Returns the charges that are not zero. */
  read(copy = (stat: ProcessStat): ProcessStat => ({ ...stat })): Record<string, number> {
    const stats = new Map([...this.processes].map(([pid, stat]) => [pid, copy(stat)]));
    const charges = [...this.#ledger.charge(stats)];
    return Object.fromEntries(charges.flatMap(([pid, { ticks }]) => (ticks === 0 ? [] : [[pid, ticks]])));
  }

  #get(pid: string): Process {
    return this.processes.get(pid) as Process;
  }
}

/** Returns a shell and its job, which has used a core for three readings. */
function startJob(): { kernel: Kernel; shell: string; job: string } {
  const kernel = new Kernel();
  const shell = kernel.fork('1');
  const job = kernel.fork(shell);
  for (let reading = 0; reading < 3; reading++) {
    kernel.run(job, 1_000);
    kernel.read();
  }
  return { kernel, shell, job };
}

test('a script is charged for its short-lived children, but not for those before the first reading', () => {
  const kernel = new Kernel();
  const script = kernel.fork('1');
  kernel.runChild(script, 9_000);
  expect(kernel.read()).toEqual({});
  for (let i = 0; i < 100; i++) kernel.runChild(script, 10);
  expect(kernel.read()).toEqual({ [script]: 1_000 });
});

test('the time of a child that one reading has seen counts once', () => {
  const kernel = new Kernel();
  const script = kernel.fork('1');
  kernel.read();
  const child = kernel.fork(script);
  kernel.run(child, 100);
  expect(kernel.read()).toEqual({ [child]: 100 });
  kernel.run(child, 200);
  kernel.exit(child)();
  expect(kernel.read()).toEqual({ [script]: 200 });
});

test('a shell is not charged for the last seconds of a long job', () => {
  const { kernel, job } = startJob();
  kernel.run(job, 900);
  kernel.exit(job)();
  expect(kernel.read()).toEqual({});
});

test('process 1 is not charged for an orphan that it reaps', () => {
  const { kernel, shell, job } = startJob();
  kernel.exit(shell)();
  kernel.exit(job)();
  expect(kernel.read()).toEqual({});
});

test('time that reaches the parent one reading after the exit is deducted then', () => {
  const { kernel, job } = startJob();
  const reap = kernel.exit(job);
  kernel.read();
  reap();
  expect(kernel.read()).toEqual({});
});

test('a child whose time never arrives does not hide later children', () => {
  const { kernel, shell, job } = startJob();
  kernel.exit(job);
  kernel.read();
  kernel.read();
  kernel.runChild(shell, 500);
  expect(kernel.read()).toEqual({ [shell]: 500 });
});

/** @param copy makes the ledger's view of a process. */
function simulate(copy?: (stat: ProcessStat) => ProcessStat): void {
  for (let seed = 1; seed <= 100; seed++) {
    const random = new SeededRandom(seed);
    const kernel = new Kernel();
    kernel.read();
    for (let reading = 0; reading < 40; reading++) {
      let usedTicks = 0;
      for (let event = 0; event < 12; event++) {
        const pids = [...kernel.processes.keys()];
        const pid = pids[Math.floor(random.next() * pids.length)] as string;
        kernel.run(pid, 100);
        usedTicks += 100;
        const action = random.next();
        if (action < 0.25) kernel.fork(pid);
        if (action > 0.8 && pid !== '1') kernel.exit(pid)();
      }
      const chargedTicks = Object.values(kernel.read(copy)).reduce((sum, ticks) => sum + ticks, 0);
      if (chargedTicks > usedTicks) throw new Error(`seed ${seed}: charged ${chargedTicks} of ${usedTicks}`);
    }
  }
}

test('no reading of a random process tree charges more time than was used', () => {
  expect(() => simulate()).not.toThrow();
});

test('the simulation finds a ledger that loses the ancestors of a process', () => {
  expect(() => simulate((stat) => ({ ...stat, parentPid: '0' }))).toThrow('charged');
});
