/** The worker of a `JobThread`. It receives one job at a time. */
import { parentPort, workerData } from 'node:worker_threads';
import { openBucket, runBlockJob, type BlockJob, type BucketAddress } from '@ringwatch/history-blocks';
import { toFault } from '@ringwatch/kernel';
import type { JobAnswer } from './job-thread.ts';

const bucket = openBucket(workerData as BucketAddress);

async function answer(job: BlockJob): Promise<JobAnswer> {
  try {
    return { result: await runBlockJob(bucket, job) };
  } catch (error) {
    const { code, detail, reason } = toFault(error);
    return { fault: { code, detail, reason } };
  }
}

parentPort?.on(
  'message',
  (job: BlockJob) => void answer(job).then((reply) => parentPort?.postMessage(reply)),
);
