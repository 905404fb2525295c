/**
 * Packs large writes in a thread of its own, before it is known whether their reports are new, as nearly all
 * are. A store loses nothing without it: what was not packed ahead it packs itself.
 *
 * 1. Its chunks have the bytes of those that `packReports` makes.
 * 2. A thread that fails or hangs costs no write, and the next large one starts another.
 * 3. The thread is there only while it has work, and {@link IDLE_MS} longer: a small fleet never starts it.
 *
 * Tested by pack-thread.spec.ts.
 */
import { Worker } from 'node:worker_threads';
import { TimeSlices, type Clock, type Logger } from '@ringwatch/kernel';
import { cellsOf, splitChunks, tabulate, type ChunkTable, type Report } from '@ringwatch/metrics';
import { chunkRowsOf, lifetimeOf, packedChunk, type Batch, type WriteCall } from '../packed-reports.ts';

/** Fewer reports are packed within a slice of the event loop. */
const REPORTS_MIN = 2_000;
/** Of a job, unless one batch has more: 2 MiB. */
const JOB_CELLS = 256 * 1024;
/** Memory of so many jobs is used again: fresh pages cost more than to fill them. */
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
  /** A chunk for each table, one after the other. */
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
  /** For each job under way, the oldest first. Undefined: the thread has ended. */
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

  /** `batches`, with `ahead` where they were packed. */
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

  /** Ends the thread; what it was packing is left to the store. */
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
    // More work is no sign that the thread lives.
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

  /** Ends a thread that stays silent: it is idle, or hangs. */
  #endUnlessAnswered({ waiting }: Running): void {
    const { clock, logger } = this.options;
    this.#cancelEnd?.();
    this.#cancelEnd = clock.after(IDLE_MS, () => {
      if (waiting.length > 0) logger.warn({ jobs: waiting.length }, 'the thread that packs reports hangs');
      void this.end();
    });
  }

  /** Undefined: the system has no thread to give. */
  #start(): Running | undefined {
    const { workerUrl, logger } = this.options;
    const failed = (error: unknown): void =>
      logger.warn({ error: String(error) }, 'the thread that packs reports failed');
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
