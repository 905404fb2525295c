/** `ringwatch store backup`. A part that cannot be read is listed in `lacks`, and the rest is kept. */
import { BrokerQueries } from '@ringwatch/broker-client';
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import type { GetLatestReply } from '@ringwatch/contracts';
import type { BlockOrigin, RangeSeconds } from '@ringwatch/history-blocks';
import { compileGlob } from '@ringwatch/kernel';
import { describeUnexportedKey, markRecoveryKeyUsed, readKeyState } from '@ringwatch/launcher';
import { reportsOfResponse, encodeJsonReport, type Report } from '@ringwatch/metrics';
import {
  BackupRoutes,
  Failure,
  findConfigSync,
  plural,
  retryRead,
  showProgress,
  type BrokerApi,
  type HostRollups,
  type SystemDescription,
} from '@ringwatch/operator-client';
import { writeSecrets } from '../server/encrypted-part.ts';
import type { ServerCopy } from '../server/read-server.ts';
import type { GapList } from '../transfer/gap-list.ts';
import { findHeldHistory } from '../transfer/held-history.ts';
import type { ExportSelection } from '../transfer/host-export.ts';
import { StoredReports } from '../transfer/stored-reports.ts';
import { StoredSamples } from '../transfer/stored-samples.ts';
import { BACKUP_VERSIONS, createBackupFolder, partsIn, writeIndex, type Backup } from './backup-folder.ts';
import { readConfiguration, type ConfigurationFlags } from './configuration-copy.ts';
import { readMetadata } from './metadata-copy.ts';
import { writePart, type PartFile, type PartStore } from './part-files.ts';
import { readPasts } from './past-copy.ts';
import { readRetirements } from './retirement-copy.ts';
import { RollupReader } from './rollup-reader.ts';

export interface BackupOptions extends ConfigurationFlags {
  /** Glob of host ids. */
  readonly hosts: string;
  /** Set on the machine of `ringwatch start`. */
  readonly server?: ServerCopy | undefined;
  /** Receives progress and gaps. */
  readonly log: (line: string) => void;
}

/** For a whole call; an attempt gets a third. A broker may take seconds to read a page of the history. */
const DEADLINE_MS = 60_000;
/** Unix seconds, after every report. */
export const END_OF_TIME = 1e11;
/** Gaps in the rollups that are listed one by one. */
const ROLLUP_GAPS_MAX = 20;

/** The history that the blocks of an incremental backup lack. Times are Unix seconds. */
export interface Remainder {
  rangesOf(origin: BlockOrigin, hostId: string): readonly RangeSeconds[];
  /** By host id: the time of the first rollup to read. */
  rollupsOf(origin: BlockOrigin): ReadonlyMap<string, number>;
}

/** Writes a backup of the system of `broker` into `folder`, which must be empty. */
export async function takeBackup(broker: BrokerApi, folder: string, options: BackupOptions): Promise<Backup> {
  // An unreachable broker must leave no folder behind.
  await broker.link();
  await createBackupFolder(folder);
  const backup = await writeParts(broker, partsIn(folder), options);
  await writeIndex(folder, backup);
  return backup;
}

/** Writes all parts, and returns their index. With `remainder`, they have only that history. */
export async function writeParts(
  broker: BrokerApi,
  store: PartStore,
  options: BackupOptions,
  remainder?: Remainder,
): Promise<Backup> {
  const { hosts, log } = options;
  const time = new Date().toISOString();
  const link = await broker.link();
  const queries = new BrokerQueries({ ...link, deadlineMs: DEADLINE_MS, triesAllBrokers: true });
  const select = (origin: BlockOrigin): ExportSelection => {
    const rangesOf = remainder?.rangesOf.bind(remainder, origin);
    return { hosts, from: 0, to: END_OF_TIME, metrics: [], rangesOf };
  };
  try {
    const source = new BackupSource(broker, queries, options);
    const system = await source.describe();
    await source.checkClock(system);
    await source.checkVersion();
    const configuration = await writePart(store, 'configuration', source.configuration(system));
    const silences = await writePart(store, 'silences', source.silences(system));
    const secrets = await source.writeServer(store);
    const retirements = await writePart(store, 'retirements', source.retirements());
    const pasts = await writePart(store, 'pasts', source.pasts(system));
    const hostFiles = await writePart(store, 'hosts', source.hosts());
    const stored = new StoredReports(queries, select('reported'), log);
    const reportFiles = await writePart(store, 'reports', linesOf(stored.pages()));
    const series = new StoredSamples(queries, select('imported'), log);
    const samples = await writePart(store, 'samples', series.lines());
    const metadata = await writePart(
      store,
      'metadata',
      readMetadata(queries, series, remainder !== undefined),
    );
    const hasSamples = samples.length > 0 || metadata.length > 0;
    const writeRollups = (
      part: string,
      origin: BlockOrigin,
      hostIds: readonly string[],
    ): Promise<PartFile[]> => {
      const starts = remainder?.rollupsOf(origin) ?? new Map(hostIds.map((hostId) => [hostId, 0]));
      return writePart(store, part, source.rollups(system, origin, starts));
    };
    // Rollups come last, so that they cover the reports that expired during the backup.
    const rollups = await writeRollups('rollups', 'reported', source.hostIds);
    const spans = system === undefined ? [] : await series.hosts();
    const importing = spans.map(({ hostId }) => hostId);
    const sampleRollups = await writeRollups('sample-rollups', 'imported', importing);
    const hasSampleRollups = sampleRollups.length > 0;
    const version = hasSamples ? BACKUP_VERSIONS.withSamples : BACKUP_VERSIONS.withoutSamples;
    return {
      version: hasSampleRollups ? BACKUP_VERSIONS.withSampleRollups : version,
      time,
      hosts,
      reports: stored.reports,
      ...(hasSamples && { samples: series.samples }),
      lacks: [...source.gaps, ...sentencesOf(stored.gaps, 'reports'), ...sentencesOf(series.gaps, 'samples')],
      files: reportFiles.map(({ lines, ...file }) => ({ ...file, reports: lines })),
      retention: system?.retention,
      parts: {
        hosts: hostFiles,
        rollups,
        configuration,
        ...(hasSamples && { samples, metadata }),
        ...(hasSampleRollups && { sampleRollups }),
        ...(system !== undefined && { silences }),
        ...(retirements.length > 0 && { retirements }),
        ...(pasts.length > 0 && { pasts }),
        ...(secrets.length > 0 && { secrets }),
      },
      recipient: options.server?.recipient,
    };
  } finally {
    queries.close();
  }
}

/** Reads the parts other than reports and samples, and collects their gaps. */
class BackupSource {
  readonly gaps = new Set<string>();
  /** The hosts that {@link hosts} has listed. */
  readonly hostIds: string[] = [];
  readonly #broker: BrokerApi;
  readonly #queries: BrokerQueries;
  readonly #options: BackupOptions;

  constructor(broker: BrokerApi, queries: BrokerQueries, options: BackupOptions) {
    this.#broker = broker;
    this.#queries = queries;
    this.#options = options;
  }

  /** Undefined when the token lacks the right `operate`. */
  async describe(): Promise<SystemDescription | undefined> {
    try {
      return await new BackupRoutes(this.#broker).describe();
    } catch (error) {
      this.#addFailure('all hourly rollups, which need the right "operate"', error);
      return undefined;
    }
  }

  /** The gap keeps the pruning from replacing the last complete backup with this one. */
  async checkClock(system: SystemDescription | undefined): Promise<void> {
    const held = await findHeldHistory(this.#broker, system?.retention);
    if (held === undefined) return;
    if (held.isWhole) this.#addGap(held.description);
    else this.#options.log(`warning: the backup may lack ${held.description}`);
  }

  /** A later release may store kinds of data that this one does not request. */
  async checkVersion(): Promise<void> {
    const { version } = await this.#broker.cluster();
    if (version <= CLUSTER_VERSION) return;
    this.#addGap(
      `the new data of cluster version ${version} (limit ${CLUSTER_VERSION}); upgrade this command`,
    );
  }

  async *configuration(system: SystemDescription | undefined): AsyncGenerator<string[]> {
    const { configuration, configSync } = this.#options;
    if (!configuration || (system?.hasConfiguration === false && configSync === undefined)) return;
    try {
      const server = await findConfigSync(this.#broker, system, this.#options);
      const documents = await readConfiguration(server, (gap) => this.#addGap(gap));
      yield documents.map((document) => JSON.stringify(document));
    } catch (error) {
      this.#addFailure('the configuration', error);
    }
  }

  async *silences(system: SystemDescription | undefined): AsyncGenerator<string[]> {
    if (system === undefined)
      return this.#options.log('the backup has no silences, which need the right "operate"');
    try {
      const silences = await new BackupRoutes(this.#broker).listSilences();
      if (silences.length > 0) yield silences.map((silence) => JSON.stringify(silence));
    } catch (error) {
      this.#addFailure('the silences', error);
    }
  }

  async writeServer(store: PartStore): Promise<PartFile[]> {
    const { server, log } = this.#options;
    if (server === undefined) return [];
    for (const warning of server.warnings) log(`warning: ${warning}`);
    for (const gap of server.gaps) this.#addGap(gap);
    if (server.recipient === undefined) return [];
    const files = await writeSecrets(store, server, server.recipient);
    const { data } = server.layout;
    if (readKeyState(data) !== 'exported') log(`warning: ${describeUnexportedKey(data)}`);
    // The folder may be read-only for this command, which has then warned by itself.
    await markRecoveryKeyUsed(data).catch(() => undefined);
    return files;
  }

  retirements(): AsyncGenerator<string[]> {
    const isWanted = compileGlob(this.#options.hosts);
    return readRetirements(this.#queries, isWanted, (cause) => this.#addGap(`some hosts: ${cause}`));
  }

  async *pasts(system: SystemDescription | undefined): AsyncGenerator<string[]> {
    if (system?.keepsPasts !== true) return;
    const onGap = (error: unknown): void =>
      this.#addFailure('the past labels and outages of some hosts', error);
    try {
      yield* readPasts(this.#broker, compileGlob(this.#options.hosts), onGap);
    } catch (error) {
      onGap(error);
    }
  }

  /** The latest report of each host, with the host's current labels and interval. */
  async *hosts(): AsyncGenerator<string[]> {
    const isWanted = compileGlob(this.#options.hosts);
    for (let after: string | undefined = ''; after !== undefined;) {
      const request = { after, hostIds: [], metrics: [], limit: 0, includeUnlisted: true };
      const reply: GetLatestReply = await retryRead(() => this.#queries.getLatest(request));
      for (const { why } of reply.completeness?.missing ?? []) this.#addGap(`some hosts: ${why}`);
      const reports = reportsOfResponse(reply).filter(({ hostId }) => isWanted(hostId));
      this.hostIds.push(...reports.map(({ hostId }) => hostId));
      yield reports.map(lineOf);
      after = reply.nextAfter || undefined;
    }
  }

  /** @param starts by host id: the time of the first rollup, in Unix seconds. */
  async *rollups(
    system: SystemDescription | undefined,
    origin: BlockOrigin,
    starts: ReadonlyMap<string, number>,
  ): AsyncGenerator<string[]> {
    if (system === undefined || starts.size === 0) return;
    let corrupt = 0;
    try {
      const brokers = system.isShared ? [this.#broker] : await this.#completeBrokers();
      const reader = new RollupReader(brokers.map((broker) => new BackupRoutes(broker)));
      for (const [done, [hostId, first]] of [...starts].entries()) {
        showProgress(`rollups of ${done} of ${plural(starts.size, 'host')}`);
        for (let start: number | undefined = first; start !== undefined;) {
          const { records, corruptDays, next } = await reader.read(hostId, start, origin === 'imported');
          for (const day of corruptDays) {
            const date = new Date(day * 1_000).toISOString().slice(0, 10);
            if (++corrupt <= ROLLUP_GAPS_MAX) this.#addGap(`the corrupt rollups of ${hostId} on ${date}`);
          }
          if (records.length > 0) yield [JSON.stringify({ hostId, records } satisfies HostRollups)];
          start = next;
        }
      }
    } catch (error) {
      this.#addFailure('the hourly rollups of some hosts', error);
    }
    if (corrupt > ROLLUP_GAPS_MAX)
      this.#addGap(`${plural(corrupt - ROLLUP_GAPS_MAX, 'more day')} of corrupt rollups`);
  }

  /** The brokers whose own stores have the whole history, which excludes a broker that is still copying. */
  async #completeBrokers(): Promise<BrokerApi[]> {
    const { members } = await this.#broker.cluster();
    const active = members.filter(({ state }) => state === 'active');
    const complete = active.filter(({ lacksUntil }) => lacksUntil === undefined);
    const brokers = complete.map((member) => this.#broker.member(member));
    // A single broker may be reachable only at the address that the operator gave.
    if (complete.length === active.length) return [this.#broker, ...(members.length > 1 ? brokers : [])];
    if (brokers.length > 0) return brokers;
    this.#addGap('some hourly rollups: no broker has the whole history');
    return [this.#broker];
  }

  #addFailure(part: string, error: unknown): void {
    if (!(error instanceof Failure)) throw error;
    this.#addGap(`${part}: ${error.message}`);
  }

  #addGap(gap: string): void {
    const sentence = `the backup lacks ${gap}`;
    if (!this.gaps.has(sentence)) this.#options.log(sentence);
    this.gaps.add(sentence);
  }
}

function sentencesOf({ listed, count }: GapList, part: string): string[] {
  return count > listed.length
    ? [...listed, `${plural(count - listed.length, 'more gap')} in ${part}`]
    : listed;
}

async function* linesOf(pages: AsyncIterable<readonly Report[]>): AsyncGenerator<string[]> {
  for await (const page of pages) yield page.map(lineOf);
}

function lineOf(report: Report): string {
  return encodeJsonReport(report).toString();
}
