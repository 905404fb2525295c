/** Runs block jobs off the thread that acknowledges writes. The worker exists only while there is work. */
import { Worker } from 'node:worker_threads';
import type { BlockJob, BucketMap, JobResult } from '@ringwatch/history-blocks';
import { Fault, Semaphore } from '@ringwatch/kernel';

/** A job's input is limited, so a larger heap would be a bug that must not end the broker. */
const HEAP_MIB = { old: 1_024, young: 16 };

export interface JobRunner {
  run(job: BlockJob): Promise<JobResult>;
  /** Frees the runner's memory after the waiting jobs. */
  release(): Promise<void>;
  /** Makes a running job fail. */
  interrupt(): Promise<void>;
}

export interface JobRequest {
  readonly job: BlockJob;
  readonly addresses: BucketMap;
}

export type JobAnswer =
  | { readonly result: JobResult; readonly fault?: undefined }
  | { readonly fault: Pick<Fault, 'code' | 'detail' | 'reason'> };

export class JobThread implements JobRunner {
  readonly #turn = new Semaphore(1);
  #worker: Worker | undefined;
  #settle: ((answer: JobAnswer) => void) | undefined;

  /** @param url a module that imports `@ringwatch/sealing/worker`. */
  constructor(
    private readonly url: URL,
    private readonly addresses: () => BucketMap,
  ) {}

  run(job: BlockJob): Promise<JobResult> {
    return this.#turn.run(() => this.#run(job));
  }

  release(): Promise<void> {
    return this.#turn.run(() => this.interrupt());
  }

  async interrupt(): Promise<void> {
    await this.#worker?.terminate();
  }

  async #run(job: BlockJob): Promise<JobResult> {
    const answer = await new Promise<JobAnswer>((resolve) => {
      this.#settle = resolve;
      this.#worker ??= this.#start();
      this.#worker.postMessage({ job, addresses: this.addresses() } satisfies JobRequest);
    });
    if (answer.fault === undefined) return answer.result;
    throw new Fault(answer.fault.code, answer.fault.detail, { reason: answer.fault.reason });
  }

  #start(): Worker {
    const resourceLimits = { maxOldGenerationSizeMb: HEAP_MIB.old, maxYoungGenerationSizeMb: HEAP_MIB.young };
    const worker = new Worker(this.url, { resourceLimits });
    let cause = 'it was stopped';
    worker.on('message', (answer: JobAnswer) => this.#settle?.(answer));
    worker.on('error', (error) => {
      cause = String(error);
    });
    worker.on('exit', () => {
      this.#worker = undefined;
      this.#settle?.({
        fault: new Fault('unavailable', `the thread that writes history blocks has exited: ${cause}`),
      });
    });
    return worker;
  }
}
