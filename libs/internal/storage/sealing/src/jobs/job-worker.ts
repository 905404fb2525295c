/** The worker of a `JobThread`. It receives one job at a time. */
import { parentPort } from 'node:worker_threads';
import { BucketSet, runBlockJob } from '@ringwatch/history-blocks';
import { toFault } from '@ringwatch/kernel';
import type { JobAnswer, JobRequest } from './job-thread.ts';

const buckets = new BucketSet();

async function answer({ job, addresses }: JobRequest): Promise<JobAnswer> {
  try {
    buckets.update(addresses);
    return { result: await runBlockJob(buckets, job) };
  } catch (error) {
    const { code, detail, reason } = toFault(error);
    return { fault: { code, detail, reason } };
  }
}

parentPort?.on(
  'message',
  (request: JobRequest) => void answer(request).then((reply) => parentPort?.postMessage(reply)),
);
