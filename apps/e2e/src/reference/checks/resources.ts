/** Prints the CPU and memory of both systems, from the end of the start until the kill. */
import { cpuSecondsOf, memoryOf } from '../../process-usage.ts';
import { quicChildOf } from '../../quic-child.ts';
import type { Check } from '../check.ts';
import type { ReferenceSystem } from '../reference-system.ts';
import type { Trial } from '../trial.ts';

const SAMPLE_MS = 2_000;

/** The usage of some processes together. */
class Usage {
  readonly #name: string;
  readonly #pids: readonly number[];
  readonly #startedAtMs = Date.now();
  readonly #startCpuSeconds: number;
  #cores = 0;
  #peakMib = 0;

  constructor(name: string, processes: readonly { readonly pid: number }[]) {
    this.#name = name;
    this.#pids = processes.map(({ pid }) => pid);
    this.#startCpuSeconds = this.#sum(cpuSecondsOf);
  }

  sample(): void {
    const seconds = (Date.now() - this.#startedAtMs) / 1_000;
    const residentMib = this.#sum((pid) => memoryOf(pid).rss);
    this.#cores = (this.#sum(cpuSecondsOf) - this.#startCpuSeconds) / seconds;
    this.#peakMib = Math.max(this.#peakMib, residentMib);
  }

  describe(): string {
    const memory = `${this.#peakMib.toFixed(0).padStart(7)} MiB`;
    return `${this.#name.padEnd(24)}${this.#cores.toFixed(3)} cores${memory}`;
  }

  #sum(valueOf: (pid: number) => number): number {
    return this.#pids.reduce((sum, pid) => sum + valueOf(pid), 0);
  }
}

export function measureResources(trial: Trial, { processes, gateway, prometheus }: ReferenceSystem): Check {
  const isFirstOfProcess = ({ pid }: { pid: number }, i: number): boolean =>
    processes.findIndex((other) => other.pid === pid) === i;
  const ours = [...processes.filter(isFirstOfProcess), { name: 'QUIC', pid: quicChildOf(gateway.pid) }];
  const usages = [
    new Usage('Prometheus', [prometheus]),
    new Usage('ringwatch', ours),
    ...ours.map((one) => new Usage(`  ${one.name}`, [one])),
  ];
  trial.repeat('resources', SAMPLE_MS, () => {
    if (Date.now() >= trial.killedAtMs) return;
    for (const usage of usages) usage.sample();
  });
  return {
    finish() {
      trial.print('mean CPU and peak resident memory before the kill:');
      for (const usage of usages) trial.print(`  ${usage.describe()}`);
    },
  };
}
