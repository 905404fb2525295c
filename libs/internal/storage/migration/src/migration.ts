/**
 * Imports a legacy folder by appending its reports to the replicated log, which carries
 * them to every broker and store.
 *
 * 1. The import is idempotent, because host and timestamp identify a report. A restart repeats it.
 * 2. The store is imported before the log: of two conflicting reports, the store has the earlier one.
 * 3. A failed step is retried until it succeeds. The old files are deleted only after the last commit.
 */
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { LegacyFolder } from './legacy-folder.ts';
import { ReportImporter, type ImportTarget, type Retry } from './report-importer.ts';
import { storedHostIds, storedReports, type SourceStore } from './stored-reports.ts';

export interface MigrationOptions {
  readonly folder: LegacyFolder;
  /** The stores that the legacy broker may have flushed to. */
  readonly stores: readonly SourceStore[];
  readonly target: ImportTarget;
  readonly clock: Clock;
  readonly logger: Logger;
}

const RETRY_MS = 250;
/** A step that keeps failing is logged this often. */
const WARN_EVERY_MS = 10_000;

export class Migration {
  /** Resolves when the migration has finished or was stopped. Never rejects. */
  readonly ended: Promise<void>;
  readonly #stop = new AbortController();
  #isFinished = false;
  #warnedAtMs: number;

  /** Starts the migration. */
  constructor(private readonly options: MigrationOptions) {
    this.#warnedAtMs = options.clock.monotonicMs();
    this.ended = this.#run().catch(() => undefined);
  }

  /** True when the cluster has committed every report and the old files are deleted. */
  get isFinished(): boolean {
    return this.#isFinished;
  }

  /** Interrupts the migration; the next start resumes it. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.ended;
  }

  async #run(): Promise<void> {
    const { folder, logger } = this.options;
    logger.info({ hosts: folder.hosts.size }, 'migrating the data folder of a single broker');
    const reports = folder.isImported ? 0 : await this.#retry(() => this.#import());
    await this.#retry(() => folder.finish());
    this.#isFinished = true;
    logger.info({ reports }, 'migration finished');
  }

  async #import(): Promise<number> {
    const { folder, stores, target, logger } = this.options;
    const importer = new ReportImporter(target, this.#retry);
    for (const store of stores) {
      const source = { store, retry: this.#retry, logger };
      for (const hostId of new Set([...(await storedHostIds(source)), ...folder.hosts.keys()])) {
        const host = folder.hosts.get(hostId);
        const labels = host?.hasLoggedLabels === true ? undefined : host?.labels;
        for await (const reports of storedReports(source, hostId, labels)) await importer.add(reports);
      }
    }
    for await (const reports of folder.loggedReports()) await importer.add(reports);
    // A host whose reports have all expired is known only by its newest report in the snapshot.
    for (const [hostId, { latest }] of folder.hosts)
      if (latest !== undefined && latest.timestamp > importer.newestOf(hostId)) await importer.add([latest]);
    await importer.flush();
    return importer.imported;
  }

  readonly #retry: Retry = async (work) => {
    const { clock, logger } = this.options;
    const { signal } = this.#stop;
    for (;;) {
      signal.throwIfAborted();
      try {
        return await work();
      } catch (error) {
        if (!signal.aborted && clock.monotonicMs() - this.#warnedAtMs >= WARN_EVERY_MS) {
          this.#warnedAtMs = clock.monotonicMs();
          logger.warn({ error: toFault(error).message }, 'a migration step failed; retrying');
        }
        await sleep(clock, RETRY_MS, signal);
      }
    }
  };
}
