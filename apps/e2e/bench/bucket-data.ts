/** Builds the data of the benchmark `buckets` in stages. A later run skips the stages that a folder has. */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { BucketSystem } from '../src/storage/bucket-system.ts';
import { shiftedClockEnv } from '../src/upgrade/fixture.ts';
import { AgedWorkload, type AgedSize } from './aged-workload.ts';
import { synthesizeExporter } from './recording.ts';

const DAY_SECONDS = 86_400;
const SLAB_SECONDS = 1_800;
/**
 * The data ends at noon, and each phase sets the servers' clocks to this many minutes later. Until 12:30,
 * two hours are unsealed, which is the average of a running system. The jump after loading makes the log
 * overdue, so the broker flushes it without waiting for the end of a window.
 */
const PHASE_MINUTES = { load: -100, flush: 1, seal: 8, measure: 16 };

/** `windows` is Redis without a bucket. The other stages are named by their bucket. */
export type Stage = 'folder' | 'windows' | 'redis' | 's3';

interface Progress {
  readonly size: AgedSize;
  /** By finished stage. */
  readonly stages: Partial<Record<Stage, { readonly redisBytes: number; readonly blockBytes: number }>>;
}

export class BucketData {
  readonly progress: Progress;
  readonly workload: AgedWorkload;
  readonly #folder: string;
  readonly #file: string;

  /** The size applies only to a new folder. */
  constructor(folder: string, hosts: number, hours: number) {
    mkdirSync(folder, { recursive: true });
    this.#folder = folder;
    this.#file = join(folder, 'progress.json');
    const end = (Math.floor(Date.now() / 1_000 / DAY_SECONDS - 0.5) + 0.5) * DAY_SECONDS;
    const size = { kind: 'exporters', hosts, intervalSeconds: 60, start: end - hours * 3_600, end } as const;
    this.progress = existsSync(this.#file)
      ? (JSON.parse(readFileSync(this.#file, 'utf8')) as Progress)
      : { size, stages: {} };
    this.workload = new AgedWorkload(this.progress.size, synthesizeExporter());
  }

  /** Sends the history to a new system. */
  async load(stage: 'folder' | 'windows'): Promise<void> {
    if (stage in this.progress.stages) return;
    const { start, end } = this.progress.size;
    const system = await this.#start(stage, 'load');
    await system.acceptFuture(-PHASE_MINUTES.load * 60_000);
    for (let from = start; from < end; from += SLAB_SECONDS) {
      // A broker accepts data that is older than a day only in restore mode.
      await (await fetch(`${system.writeUrl}/api/v1/backup/restore-mode`, { method: 'PUT' })).text();
      for (const body of this.workload.writeRequests(from, from + SLAB_SECONDS))
        await remoteWrite(system.writeUrl, body);
    }
    this.#setClock('flush');
    await system.flushOverdueLog();
    await this.#finish(stage, system);
  }

  /** Adds a bucket to a copy of the stage `windows`. */
  async seal(stage: 'redis' | 's3', bucket: object): Promise<void> {
    if (stage in this.progress.stages) return;
    const system = await this.#start(stage, 'seal', 'windows');
    await system.useBucket(bucket);
    await this.#finish(stage, system);
  }

  /** Starts a copy of a finished stage. */
  open(stage: Stage): Promise<BucketSystem> {
    return this.#start(`${stage}-measured`, 'measure', stage);
  }

  #start(name: string, phase: keyof typeof PHASE_MINUTES, source?: Stage): Promise<BucketSystem> {
    const folder = join(this.#folder, `system-${name}`);
    rmSync(folder, { recursive: true, force: true });
    if (source !== undefined) cpSync(join(this.#folder, `system-${source}`), folder, { recursive: true });
    this.#setClock(phase);
    return BucketSystem.start(folder, (source ?? name) === 'folder' ? 'embedded' : 'redis');
  }

  #setClock(phase: keyof typeof PHASE_MINUTES): void {
    const seconds = this.progress.size.end + 60 * PHASE_MINUTES[phase];
    Object.assign(process.env, shiftedClockEnv(1_000 * seconds));
  }

  async #finish(stage: Stage, system: BucketSystem): Promise<void> {
    await system.settle({ hasBlocks: stage !== 'windows' });
    this.progress.stages[stage] = {
      redisBytes: await system.redisInfo('used_memory'),
      blockBytes: await system.blockBytes(),
    };
    await system.stop();
    writeFileSync(this.#file, JSON.stringify(this.progress));
    console.error(`buckets: the stage ${stage} is ready after ${Math.round(process.uptime())} s`);
  }
}
