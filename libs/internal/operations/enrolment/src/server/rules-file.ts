/** Changes the file of the access rules, under the lock that `ringwatch access` also takes. */
import { readFile } from 'node:fs/promises';
import { readAccess, type AccessDocument } from '@ringwatch/access';
import { Fault, Semaphore, sleep, toFault, type Clock } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { acquireFileLock, replaceFile } from '@ringwatch/kernel/system';

const QUEUED_CHANGES_MAX = 200;
const LOCK_ATTEMPTS_MAX = 50;
const LOCK_RETRY_MS = 100;

export class RulesFile {
  readonly #changes = new Semaphore(1);

  constructor(
    private readonly path: string,
    private readonly clock: Clock,
  ) {}

  /** @throws {Fault} `failed_precondition` if any rule is invalid, because a write would drop that rule. */
  async read(): Promise<AccessDocument> {
    try {
      return readAccess(decodeText(await readFile(this.path), { source: this.path }));
    } catch (cause) {
      const detail = `cannot read the server's access rules: ${toFault(cause).detail}; repair that file`;
      throw new Fault('failed_precondition', detail, { reason: 'bad_access_rules', cause });
    }
  }

  /** Resolves when the result of `change` is durable. @throws {Fault} as `change` and {@link read}. */
  async update(change: (rules: AccessDocument) => AccessDocument): Promise<void> {
    if (this.#changes.waiting >= QUEUED_CHANGES_MAX) {
      const detail = `the queue of changes to the access rules is full (limit ${QUEUED_CHANGES_MAX}); retry`;
      throw new Fault('resource_exhausted', detail, { reason: 'writes_queued', retryAfterMs: 1_000 });
    }
    await this.#changes.run(async () => {
      const unlock = await this.#lock();
      try {
        const rules = await this.read();
        const changed = change(rules);
        if (changed !== rules) await replaceFile(this.path, `${JSON.stringify(changed, undefined, 2)}\n`);
      } finally {
        unlock();
      }
    });
  }

  async #lock(): Promise<() => void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return acquireFileLock(`${this.path}.lock`);
      } catch (error) {
        if (toFault(error).reason !== 'store_locked' || attempt === LOCK_ATTEMPTS_MAX) throw error;
        await sleep(this.clock, LOCK_RETRY_MS);
      }
    }
  }
}
