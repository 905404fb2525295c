/**
 * The reports that a broker acknowledged across all its restarts. One process sends them and another verifies
 * them.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import type { ChildApp } from '@ringwatch/testing';
import { BEGAN_BEFORE, REPORTS_PER_BATCH } from './report-source.ts';

/** Number of batches that may be in flight when a load ends. Their sequence numbers are not reused. */
const UNKNOWN_MAX = 100;

export interface Found {
  readonly checked: number;
  /** Missing or altered. */
  readonly missing: number;
}

/** A process that sends reports. */
export interface Load {
  /** Acknowledged batches of this load. */
  readonly batches: number;
  /** The reason of every rejection. */
  readonly refusals: readonly string[];
  /** True once the broker has closed the stream or the load was stopped. */
  readonly isOver: boolean;
  /** Reports a second since the first acknowledgement. */
  pace(): number;
  /** Resolves after this many more reports are acknowledged, or when the load ends. */
  more(reports: number): Promise<void>;
  /** Stops the load, and resolves when all its acknowledgements are counted. */
  end(): Promise<void>;
}

export class ReportHistory {
  /** Timestamps begin here, Unix seconds. */
  readonly start = Math.floor(Date.now() / 1_000) - BEGAN_BEFORE;
  /** The acknowledgement time of each batch, in Unix milliseconds. */
  readonly acknowledgedAtMs = new Map<number, number>();
  /** Time of the last acknowledgement, in Unix milliseconds. */
  newestAtMs = 0;
  #next = 0;
  #loads = 0;

  /** Acknowledged reports. */
  get size(): number {
    return this.acknowledgedAtMs.size * REPORTS_PER_BATCH;
  }

  /** Starts sending `perSecond` reports a second; 0 means as fast as the broker accepts them. */
  send({ grpc }: Pick<ChildApp, 'grpc'>, perSecond = 0): Load {
    const program = join(import.meta.dirname, 'load.ts');
    const args = [program, grpc, String(this.start), String(this.#next), String(perSecond)];
    // Limits apply only to tokens, so every second load presents one.
    if (this.#loads++ % 2 === 0) args.push('token');
    const loader = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    const load = { batches: 0, refusals: [] as string[], isOver: false };
    const waiting = new Set<() => void>();
    let rest = '';
    let firstAtMs = 0;
    loader.stdout.on('data', (chunk: Buffer) => {
      const lines = (rest + chunk.toString()).split('\n');
      rest = lines.pop() as string;
      for (const line of lines) {
        if (line.startsWith('refused')) {
          load.refusals.push(line);
          continue;
        }
        this.#acknowledged(Number(line));
        load.batches++;
      }
      if (load.batches > 0) firstAtMs ||= Date.now();
      for (const look of waiting) look();
    });
    const gone = new Promise<void>((resolve) => {
      loader.on('close', () => {
        load.isOver = true;
        this.#next += UNKNOWN_MAX;
        for (const look of waiting) look();
        resolve();
      });
    });
    return Object.assign(load, {
      pace: () => (load.batches * REPORTS_PER_BATCH * 1_000) / (Date.now() - firstAtMs),
      more: (reports: number) => {
        const wanted = load.batches + reports / REPORTS_PER_BATCH;
        return new Promise<void>((resolve) => {
          const look = (): void => {
            if (load.batches < wanted && !load.isOver) return;
            waiting.delete(look);
            resolve();
          };
          waiting.add(look);
          look();
        });
      },
      end: () => {
        loader.kill();
        return gone;
      },
    });
  }

  /**
   * Queries the broker or gateway at `address`, in another process, for the reports acknowledged in a time
   * range.
   */
  async check(address: string, sinceMs = 0, untilMs = Infinity): Promise<Found> {
    const program = join(import.meta.dirname, 'verify.ts');
    const args = [program, address, String(this.start)];
    const checker = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    let output = '';
    checker.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    checker.stdin.end(this.since(sinceMs, untilMs).join('\n'));
    const code = await new Promise((resolve) => checker.on('close', resolve));
    if (code !== 0) throw new Error(`the reports could not be read back (${String(code)})`);
    return JSON.parse(output) as Found;
  }

  /** Returns the numbers of the batches acknowledged in a range of Unix milliseconds. */
  since(sinceMs: number, untilMs = Infinity): number[] {
    const acknowledged = [...this.acknowledgedAtMs].filter(([, atMs]) => atMs >= sinceMs && atMs < untilMs);
    return acknowledged.map(([sequence]) => sequence);
  }

  #acknowledged(sequence: number): void {
    this.newestAtMs = Date.now();
    this.acknowledgedAtMs.set(sequence, this.newestAtMs);
    this.#next = Math.max(this.#next, sequence);
  }
}
