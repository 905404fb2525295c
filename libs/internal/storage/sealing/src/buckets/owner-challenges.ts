/**
 * Finds out whether another cluster still uses a bucket, without trusting a clock or a network path.
 *
 * 1. A cluster that wants to adopt the bucket writes a challenge. Each running cluster that owns a folder
 *    there answers by deleting the challenges of other clusters.
 * 2. An unanswered challenge is recorded in the bucket, so that only the first partition waits. An owner
 *    that returns deletes this record too.
 */
import { createHash } from 'node:crypto';
import type { Bucket } from '@ringwatch/history-blocks';
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';

const FOLDER = 'challenges';
const CHALLENGE_NAME = /^challenges\/[\da-f]{16}\.(open|unanswered)$/;
/** S3 charges for each listing. */
const ANSWER_EVERY_MS = 15_000;
const POLL_MS = 1_000;
/** An owner has two chances to answer. */
const POLLS = 35;

export interface OwnerChallengesOptions {
  readonly clusterId: string;
  /** Returns the buckets in which this cluster owns a folder. */
  readonly listOwned: () => ReadonlySet<Bucket>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class OwnerChallenges {
  readonly #ownPrefix: string;
  /** A bucket that hangs must neither delay the other buckets, nor collect requests. */
  readonly #answering = new Set<Bucket>();
  #cancelTimer: (() => void) | undefined;

  constructor(private readonly options: OwnerChallengesOptions) {
    const digest = createHash('sha256').update(options.clusterId).digest('hex');
    this.#ownPrefix = `${FOLDER}/${digest.slice(0, 16)}`;
  }

  /** Answers on a timer of its own, because a merge may delay a pass for minutes. Idempotent. */
  start(): void {
    this.#cancelTimer ??= this.options.clock.after(ANSWER_EVERY_MS, () => {
      this.#cancelTimer = undefined;
      this.start();
      for (const bucket of this.options.listOwned()) void this.#answer(bucket);
    });
  }

  stop(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  /** Resolves with true as soon as another cluster answers. */
  async hasRunningOwner(bucket: Bucket): Promise<boolean> {
    const open = `${this.#ownPrefix}.open`;
    const unanswered = `${this.#ownPrefix}.unanswered`;
    const content = [Buffer.from(`${this.options.clusterId}\n`)];
    if (await isListed(bucket, unanswered)) return false;
    await bucket.put(open, content);
    for (let poll = 0; poll < POLLS; poll++) {
      await this.awaitPoll();
      if (!(await isListed(bucket, open))) return true;
    }
    await bucket.put(unanswered, content);
    return false;
  }

  awaitPoll(): Promise<void> {
    return sleep(this.options.clock, POLL_MS);
  }

  async #answer(bucket: Bucket): Promise<void> {
    if (this.#answering.has(bucket)) return;
    this.#answering.add(bucket);
    try {
      for (const { name } of await bucket.list(FOLDER))
        if (CHALLENGE_NAME.test(name) && !name.startsWith(this.#ownPrefix)) await bucket.delete(name);
    } catch (error) {
      this.options.logger.debug({ error: toFault(error).message }, 'cannot answer challenges in a bucket');
    } finally {
      this.#answering.delete(bucket);
    }
  }
}

async function isListed(bucket: Bucket, name: string): Promise<boolean> {
  const objects = await bucket.list(FOLDER);
  return objects.some((object) => object.name === name);
}
