/** Runs the clients of `clients.ts` in their own process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import type { ClientFigures } from './clients.ts';

/** A trial is valid only if this fraction of the target rate is reached before the first fault. */
export const REACHED_PART = 0.9;
const REACHED_WITHIN_SECONDS = 30;
/** The rate is averaged over this many seconds. */
const MEAN_OF = 5;

export interface ClientLoad {
  /**
   * Stops the load.
   * @throws if any client saw a failure.
   */
  readonly undisturbed: () => Promise<ClientFigures>;
  /**
   * Stops the load. Queries may have failed or named gaps.
   * @throws if a report was refused, or a complete response lacked an acknowledged report.
   */
  readonly lossless: () => Promise<ClientFigures>;
}

/**
 * Starts clients of these brokers, and resolves when they send `perSecond` reports a second.
 * @throws if they do not come close to that rate.
 */
export async function loadOf(brokers: readonly ChildApp[], perSecond: number): Promise<ClientLoad> {
  const program = join(import.meta.dirname, 'clients.ts');
  const args = [program, String(perSecond), ...brokers.map(({ grpc }) => grpc)];
  const clients = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  let output = '';
  clients.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const rate = (): number => {
    const last = output.trim().split('\n').slice(-MEAN_OF);
    return last.reduce((sum, line) => sum + Number(line), 0) / MEAN_OF;
  };
  for (let second = 0; rate() < REACHED_PART * perSecond; second++) {
    if (second === REACHED_WITHIN_SECONDS)
      throw new Error(`${rate()} of ${perSecond} reports/s were reached`);
    await delay(1_000);
  }
  const stop = async (failuresOf: (figures: ClientFigures) => number): Promise<ClientFigures> => {
    clients.kill();
    await once(clients, 'close');
    const figures = JSON.parse(output.split('\n').at(-1) as string) as ClientFigures;
    if (failuresOf(figures) > 0)
      throw new Error(`${JSON.stringify({ ...figures, faults: undefined })}\n${figures.faults.join('\n')}`);
    return figures;
  };
  return {
    undisturbed: () => stop(({ refused, failed, partial, missing }) => refused + failed + partial + missing),
    lossless: () => stop(({ refused, missing }) => refused + missing),
  };
}
