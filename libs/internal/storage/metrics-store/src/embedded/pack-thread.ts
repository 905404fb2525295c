/**
 * Packs large writes in a worker thread, speculatively: nearly all reports turn out to be new. The thread is
 * only an optimisation, because the store packs any batch that was not packed ahead.
 *
 * 1. Its chunks are byte-identical to those of `packReports`.
 * 2. If the thread fails or hangs, no write is lost, and the next large write starts a new thread.
 * 3. The thread starts on demand and exits after {@link IDLE_MS} without work. A small fleet never starts it.
 *
 * Tested by pack-thread.spec.ts.
 */
import { Worker } from 'node:worker_threads';
import { TimeSlices, type Clock, type Logger } from '@ringwatch/kernel';
import { cellsOf, splitChunks, tabulate, type ChunkTable, type Report } from '@ringwatch/metrics';
import { chunkRowsOf, lifetimeOf, packedChunk, type Batch, type WriteCall } from '../packed-reports.ts';

/** Smaller writes are packed in the event loop, where they fit in one time slice. */
const REPORTS_MIN = 2_000;
/** The maximum size of a job (2 MiB), unless a single batch is larger. */
const JOB_CELLS = 256 * 1024;
/** The number of job buffers kept for reuse. Allocating fresh pages costs more than filling them. */
const SPARES_MAX = 16;
const IDLE_MS = 30_000;

type Cells = Float64Array<ArrayBuffer>;

export interface PackJob {
  readonly cells: Cells;
  readonly tables: readonly ChunkTable[];
  readonly lifetimesSeconds: readonly number[];
}

export interface PackAnswer {
  readonly cells: Cells;
  /** One chunk per table, concatenated. */
  readonly bytes: Uint8Array<ArrayBuffer>;
}

export interface PackThreadOptions {
  /** A module that imports `@ringwatch/metrics-store/worker`. */
  readonly workerUrl: URL;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A batch with the reports of each of its chunks. */
interface Planned {
  readonly batch: Batch;
  readonly chunkRows: readonly (readonly Report[])[];
  readonly lifetimeSeconds: number;
}

interface Running {
  readonly worker: Worker;
  /** One callback per job in flight, oldest first. It receives undefined if the thread has exited. */
  readonly waiting: ((answer: PackAnswer | undefined) => void)[];
  readonly spares: Cells[];
}

export class PackThread {
  #running: Running | undefined;
  #cancelEnd: (() => void) | undefined;

  constructor(private readonly options: PackThreadOptions) {}

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** Returns `batches`, with `ahead` set on those that the thread packed. */
  async pack({ reports, options }: WriteCall, batches: readonly Batch[]): Promise<readonly Batch[]> {
    if (reports.length < REPORTS_MIN) return batches;
    const { clock } = this.options;
    const slices = new TimeSlices(clock, options.isUrgent ?? (() => true));
    const jobs: Promise<readonly Batch[]>[] = [];
    const planned: Planned[] = [];
    let cells = 0;
    for (const batch of batches) {
      const chunkRows = chunkRowsOf(batch.places.map((place) => reports[place] as Report));
      const more = chunkRows.reduce((sum, rows) => sum + cellsOf(rows), 0);
      if (cells > 0 && cells + more > JOB_CELLS) {
        jobs.push(this.#run(planned.splice(0), cells));
        cells = 0;
        await slices.pause();
      }
      planned.push({ batch, chunkRows, lifetimeSeconds: lifetimeOf(batch.hostId, options, clock.nowMs()) });
      cells += more;
    }
    jobs.push(this.#run(planned, cells));
    return (await Promise.all(jobs)).flat();
  }

  /** Terminates the thread. The store packs the unfinished jobs itself. */
  async end(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    this.#cancelEnd?.();
    await running?.worker.terminate();
  }

  async #run(planned: readonly Planned[], count: number): Promise<readonly Batch[]> {
    this.#running ??= this.#start();
    if (this.#running === undefined) return planned.map(({ batch }) => batch);
    const { worker, waiting, spares } = this.#running;
    const cells = count > JOB_CELLS ? new Float64Array(count) : (spares.pop() ?? new Float64Array(JOB_CELLS));
    worker.postMessage(jobOf(planned, cells), [cells.buffer]);
    // A new job does not prove that the thread is alive, so it must not reset a running timer.
    if (waiting.length === 0) this.#endUnlessAnswered(this.#running);
    const answer = await new Promise<PackAnswer | undefined>((resolve) => waiting.push(resolve));
    if (answer === undefined) return planned.map(({ batch }) => batch);
    if (count <= JOB_CELLS && spares.length < SPARES_MAX) spares.push(answer.cells);
    const packed = splitChunks(Buffer.from(answer.bytes.buffer)).values();
    return planned.map(({ batch, chunkRows, lifetimeSeconds }) => {
      const chunks = chunkRows.map((rows) =>
        packedChunk(packed.next().value as Buffer, rows, lifetimeSeconds),
      );
      return { ...batch, ahead: { chunks, lifetimeSeconds } };
    });
  }

  /** Terminates the thread if it stays silent, which means that it is idle or hung. */
  #endUnlessAnswered({ waiting }: Running): void {
    const { clock, logger } = this.options;
    this.#cancelEnd?.();
    this.#cancelEnd = clock.after(IDLE_MS, () => {
      if (waiting.length > 0) logger.warn({ jobs: waiting.length }, 'the packing thread is not responding');
      void this.end();
    });
  }

  /** Returns undefined if the thread cannot be created. */
  #start(): Running | undefined {
    const { workerUrl, logger } = this.options;
    const failed = (error: unknown): void =>
      logger.warn({ error: String(error) }, 'the packing thread failed');
    try {
      const running: Running = { worker: new Worker(workerUrl), waiting: [], spares: [] };
      running.worker
        .on('message', (answer: PackAnswer) => {
          running.waiting.shift()?.(answer);
          if (this.#running === running) this.#endUnlessAnswered(running);
        })
        .on('error', failed)
        .on('exit', () => {
          if (this.#running === running) this.#running = undefined;
          for (const resolve of running.waiting.splice(0)) resolve(undefined);
        });
      return running;
    } catch (error) {
      failed(error);
      return undefined;
    }
  }
}

function jobOf(planned: readonly Planned[], cells: Cells): PackJob {
  const tables: ChunkTable[] = [];
  const lifetimesSeconds: number[] = [];
  let from = 0;
  for (const { chunkRows, lifetimeSeconds } of planned) {
    for (const rows of chunkRows) {
      tables.push(tabulate(rows, cells, from));
      lifetimesSeconds.push(lifetimeSeconds);
      from += cellsOf(rows);
    }
  }
  return { cells, tables, lifetimesSeconds };
}
