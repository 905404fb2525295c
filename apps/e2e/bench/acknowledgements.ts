/** Records the acknowledgement times of a steady load on a cluster. The load runs in its own process. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

/** One batch of one partition; Unix milliseconds. */
interface Acknowledgement {
  readonly partition: number;
  readonly sentMs: number;
  readonly acknowledgedMs: number;
}

/** A time range in Unix milliseconds. */
export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface SteadyLoadOptions {
  readonly reportsPerSecond: number;
  readonly partitions: number;
  /** Default 500. */
  readonly hosts?: number;
  /** The gRPC `host:port` of each broker. */
  readonly brokers: readonly string[];
}

export class SteadyLoad {
  readonly #acknowledged: Acknowledgement[] = [];
  readonly #child: ChildProcess;

  constructor({ reportsPerSecond, partitions, hosts = 500, brokers }: SteadyLoadOptions) {
    const program = fileURLToPath(new URL('../src/cluster/steady-load.ts', import.meta.url));
    const args = [program, String(reportsPerSecond), String(partitions), String(hosts), ...brokers];
    this.#child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    createInterface({ input: this.#child.stdout as NodeJS.ReadableStream }).on('line', (line) => {
      const [partition, sentMs, acknowledgedMs] = line.split(' ').map(Number) as [number, number, number];
      this.#acknowledged.push({ partition, sentMs, acknowledgedMs });
    });
  }

  /** Returns the longest gap between acknowledgements of a partition within `span`, in milliseconds. */
  pauseMs(partition: number, { fromMs, untilMs }: Span): number {
    const times = this.#acknowledged
      .filter((one) => one.partition === partition)
      .map(({ acknowledgedMs }) => acknowledgedMs)
      .filter((atMs) => atMs >= fromMs && atMs <= untilMs)
      .toSorted((a, b) => a - b);
    return Math.max(...[...times, untilMs].map((atMs, i) => atMs - (times[i - 1] ?? fromMs)));
  }

  /** Returns the sorted acknowledgement latencies, in milliseconds, of the batches sent within `span`. */
  tookMs({ fromMs, untilMs }: Span): number[] {
    return this.#acknowledged
      .filter(({ sentMs }) => sentMs >= fromMs && sentMs <= untilMs)
      .map(({ sentMs, acknowledgedMs }) => acknowledgedMs - sentMs)
      .toSorted((a, b) => a - b);
  }

  /** The 99th percentile of {@link SteadyLoad.tookMs}. */
  p99Ms(span: Span): number {
    const tookMs = this.tookMs(span);
    return tookMs[Math.floor(tookMs.length * 0.99)] ?? Number.NaN;
  }

  async end(): Promise<void> {
    if (this.#child.exitCode !== null) throw new Error(`the load exited with ${this.#child.exitCode}`);
    this.#child.kill();
    await once(this.#child, 'close');
  }
}
