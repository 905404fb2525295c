/** Faults that leave a broker running, but far too slow. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ChildApp } from '@ringwatch/testing';
import { ensureProgram } from '../system.ts';

export interface SlowFault {
  /** The resource that the cluster must name. */
  readonly resource: 'main-thread' | 'disk';
  /** Resolves when `during` has ended, and the fault with it. */
  inject(broker: ChildApp, folder: string, during: () => Promise<void>): Promise<void>;
}

const SYNCS = 'fdatasync,fsync,msync';
const THROTTLE_MS = { stopped: 900, running: 100 };

/** The value of HANG_FILE for hang-preload.ts. */
export function hangFileIn(folder: string): string {
  return join(folder, 'hang');
}

const hang: SlowFault = {
  resource: 'main-thread',
  async inject(broker, folder, during) {
    const file = hangFileIn(folder);
    writeFileSync(file, '');
    broker.signal('SIGUSR2');
    await during().finally(() => rmSync(file));
  },
};

const throttle: SlowFault = {
  resource: 'main-thread',
  async inject(broker, _folder, during) {
    const over = new AbortController();
    const alternate = async (): Promise<void> => {
      while (!over.signal.aborted) {
        broker.signal('SIGSTOP');
        await delay(THROTTLE_MS.stopped);
        broker.signal('SIGCONT');
        await delay(THROTTLE_MS.running);
      }
    };
    await Promise.all([alternate(), during().finally(() => over.abort())]);
  },
};

function delaySyncs(delayMs: number): SlowFault {
  return {
    resource: 'disk',
    async inject({ pid }, _folder, during) {
      const injection = `inject=${SYNCS}:delay_exit=${1_000 * delayMs}`;
      const args = ['-f', '-qq', '-o', '/dev/null', '-e', `trace=${SYNCS}`, '-e', injection, '-p', `${pid}`];
      const strace = spawn(await ensureProgram('strace'), args, { stdio: 'ignore' });
      const exited = once(strace, 'exit');
      await during().finally(() => strace.kill());
      await exited;
    },
  };
}

export const SLOW_FAULTS: Readonly<Record<string, SlowFault>> = {
  hang,
  throttle,
  'stalled-disk': delaySyncs(5_000),
  'slow-disk': delaySyncs(1_500),
};
