/**
 * Detects that a broker's data directory was replaced by an older copy of itself. Such a broker has lost
 * votes and log entries that it acknowledged, so it must not take part in Raft under its old id.
 *
 * 1. A broker stores a counter, its generation, beside its log. It increments the counter at each start and
 *    every {@link ADVANCE_EVERY_MS}, and sends it in its heartbeats once it is durable.
 * 2. The other brokers keep the highest generation in memory and return it in their responses. A value above
 *    the stored one proves a rollback. A broker checks this before it opens its log.
 * 3. Raft provides a second proof: a leader commits an entry that this broker acknowledged but no longer has.
 * 4. The verdict is stored, and holds until the directory gets a new broker id.
 *
 * Tested by rollback-guard.spec.ts and apps/e2e/src/cluster/rollback.full.e2e.spec.ts.
 */
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Fault, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import { z } from 'zod';

export const ROLLBACK_PROBLEM =
  'its data directory is an older copy and lacks log entries that it acknowledged; ' +
  'start it with an empty data directory, and it joins as a new member';

const ADVANCE_EVERY_MS = 5_000;

const fileSchema = z.object({ owner: z.string(), generation: z.number().int(), isRolledBack: z.boolean() });
type GenerationFile = z.infer<typeof fileSchema>;

export interface RollbackGuardOptions {
  readonly dataDir: string;
  /** Identifies the broker and its cluster. A file with another owner is ignored. */
  readonly owner: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class RollbackGuard {
  readonly #closed = new AbortController();
  #file: GenerationFile;
  #saving: Promise<unknown> = Promise.resolve();
  #onRollback = (): void => undefined;

  private constructor(
    private readonly options: RollbackGuardOptions,
    file: GenerationFile,
  ) {
    this.#file = file;
  }

  /** @throws {Fault} `data_loss` if the file is corrupt. */
  static async open(options: RollbackGuardOptions): Promise<RollbackGuard> {
    const { dataDir, owner } = options;
    const stored = await readGenerationFile(pathIn(dataDir));
    const file = stored?.owner === owner ? stored : { owner, generation: 0, isRolledBack: false };
    return new RollbackGuard(options, file);
  }

  get generation(): number {
    return this.#file.generation;
  }

  get isRolledBack(): boolean {
    return this.#file.isRolledBack;
  }

  /** The error with which a broker that was rolled back exits. */
  get fault(): Fault {
    const detail = `the broker in ${this.options.dataDir} cannot rejoin its cluster: ${ROLLBACK_PROBLEM}`;
    return new Fault('data_loss', detail, { reason: 'data_folder_rolled_back' });
  }

  /** Checks the highest generation that another broker has received from this one. */
  checkGeneration(received: number | undefined): void {
    if ((received ?? 0) > this.generation) this.#recordRollback();
  }

  /** Checks the fault that stopped a Raft group. */
  readonly checkFault = ({ reason }: Fault): void => {
    if (reason === 'raft_log_lost') this.#recordRollback();
  };

  /** Starts incrementing the generation. `onRollback` is called once, when a verdict has been stored. */
  start(onRollback: () => void): void {
    this.#onRollback = onRollback;
    void this.#advance();
  }

  /** Resolves when no write is in flight. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.#saving;
  }

  async #advance(): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted && !this.isRolledBack) {
      const generation = this.generation + 1;
      if (await this.#save({ ...this.#file, generation })) this.#file = { ...this.#file, generation };
      await sleep(this.options.clock, ADVANCE_EVERY_MS, signal).catch(() => undefined);
    }
  }

  #recordRollback(): void {
    if (this.isRolledBack || this.#closed.signal.aborted) return;
    this.#file = { ...this.#file, isRolledBack: true };
    void this.#save(this.#file).then(this.#onRollback);
  }

  /** Writes are serialized. Returns false on failure: a full disk must not stop the broker. */
  #save(file: GenerationFile): Promise<boolean> {
    const path = pathIn(this.options.dataDir);
    const saved = this.#saving.then(async () => {
      try {
        await mkdir(dirname(path), { recursive: true });
        await replaceFile(path, `${JSON.stringify(file)}\n`);
        return true;
      } catch (error) {
        this.options.logger.debug({ path, fault: toFault(error).message }, 'cannot save the generation');
        return false;
      }
    });
    this.#saving = saved;
    return saved;
  }
}

/** The file is in `raft/`, which may be a disk of its own and so be rolled back alone. */
function pathIn(dataDir: string): string {
  return join(dataDir, 'raft', 'generation.json');
}

async function readGenerationFile(path: string): Promise<GenerationFile | undefined> {
  try {
    return fileSchema.parse(JSON.parse(await readFile(path, 'utf8')));
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    const detail = `${path} is corrupt or unreadable; check its permissions, or delete it and start again`;
    throw new Fault('data_loss', detail, { reason: 'cluster_file_damaged', cause });
  }
}
