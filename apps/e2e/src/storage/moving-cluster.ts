/** Brokers with embedded history that have restarted with Redis, for the specs of `store move`. */
import { execFile, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { HOUR_MS, MINUTE_MS } from '../ageing/fleet-model.ts';
import { ready } from '../chaos/clusters.ts';
import { request } from '../json-request.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';
import { AgedCluster, SHORT_LOG } from './aged-cluster.ts';

export const MOVE = ['store', 'move', '--from=embedded'];
export const DELETE = ['store', 'delete-embedded', '--yes'];

interface RunningCommand {
  readonly child: ChildProcess;
  readonly ended: Promise<{ code: number | null; output: string }>;
  /** Resolves at the next line of progress. */
  readonly progressed: () => Promise<unknown>;
}

export class MovingCluster {
  private constructor(
    readonly aged: AgedCluster,
    private readonly endMs: number,
  ) {}

  /** @param prepare runs before the restart with Redis, and must leave the brokers running. */
  static async start(
    brokers: number,
    redisUrl: string,
    prepare?: (aged: AgedCluster) => Promise<void>,
  ): Promise<MovingCluster> {
    const nowMs = Date.now();
    const endMs = Math.floor(nowMs / MINUTE_MS - 5) * MINUTE_MS;
    const history = { startMs: endMs - 5 * HOUR_MS, endMs };
    const aged = await AgedCluster.start({ brokers, hosts: 6, gauges: 2, history, nowMs, flags: SHORT_LOG });
    await prepare?.(aged);
    await aged.stop();
    aged.cluster.flags = [...aged.cluster.flags, `--redis-url=${redisUrl}`];
    await aged.resume();
    await Promise.all(aged.cluster.brokers.map(ready));
    await until('the switch', async () => {
      const status = (await request(`${aged.first.http}/api/v1/status`)) as {
        storeSwitch?: { phase: string };
      };
      return status.storeSwitch?.phase === 'both';
    });
    return new MovingCluster(aged, endMs);
  }

  get storeFolders(): string[] {
    const { cluster } = this.aged;
    return cluster.brokers.map((_, i) => join(cluster.folderOf(i), 'store')).filter(existsSync);
  }

  /** Returns all samples of a reported and an imported metric, from each broker. */
  readHistory(): Promise<unknown[]> {
    const query = {
      expression: '{__name__=~"served_total|orders_total"}[1d]',
      endMs: this.endMs,
      noCache: true,
    };
    return this.aged.onEach(async (reader) => {
      const { data } = await reader.query<{ result: unknown[] }>(query);
      return data.result.map((series) => JSON.stringify(series)).sort();
    });
  }

  spawn(...words: string[]): RunningCommand {
    const child = execFile(process.execPath, [appMain('cli'), ...words, '--broker', this.aged.first.http]);
    onTestFinished(() => void child.kill('SIGKILL'));
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (text: string) => (output += text));
    const ended: RunningCommand['ended'] = new Promise((resolve) =>
      child.on('close', (code) => resolve({ code, output })),
    );
    const progressed = (): Promise<unknown> => {
      const seen = output.length;
      const line = new Promise((resolve) =>
        child.stderr?.on('data', () => output.includes('copying', seen) && resolve(undefined)),
      );
      return Promise.race([
        line,
        ended.then(() => Promise.reject(new Error(`the command has ended: ${output}`))),
      ]);
    };
    return { child, ended, progressed };
  }

  run(...words: string[]): RunningCommand['ended'] {
    return this.spawn(...words).ended;
  }
}
