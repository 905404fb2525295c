/**
 * `ringwatch store restore`. Silences go first, so that no restored rule notifies of a silenced alert. The
 * configuration follows, since it sets retention and routes; then rollups, blocks, reports, samples, their
 * rollups, retirements, the pasts of hosts, and metadata. Every step is idempotent, so an
 * interrupted restore can be repeated.
 */
import type { PlainReport } from '@ringwatch/metrics';
import {
  BackupRoutes,
  EXIT,
  Failure,
  findConfigSync,
  plural,
  retentionOf,
  type BrokerApi,
  type HostRollups,
  type SystemDescription,
} from '@ringwatch/operator-client';
import type { SampleLine } from '@ringwatch/samples';
import type { Imported } from '../transfer/store-import.ts';
import type { Backup } from './backup-folder.ts';
import {
  restoreConfiguration,
  type ConfigDocument,
  type ConfigurationFlags,
  type RestoredConfiguration,
} from './configuration-copy.ts';
import { warnOfEarlierDeletion } from './earlier-deletions.ts';
import { restoreMetadata } from './metadata-copy.ts';
import { readPart, readWholePart, type PartStore } from './part-files.ts';
import { restorePasts } from './past-copy.ts';
import { openRefillTarget } from './refill-target.ts';
import { ReportRefill } from './report-refill.ts';
import { admitFutureRows } from './future-rows.ts';
import { ReportReplay } from './report-replay.ts';
import { RollupAnchors } from './rollup-anchors.ts';
import { SampleReplay } from './sample-replay.ts';
import { RestoreSession } from './restore-session.ts';
import { withRetirements } from './retirement-restore.ts';
import { restoreSilences } from './silence-copy.ts';

export type Pages = AsyncIterable<readonly (PlainReport | SampleLine)[]>;

export interface RestoreOptions extends ConfigurationFlags {
  /** Restores only the configuration with its silences, or only the dashboards. */
  readonly only?: 'configuration' | 'dashboards' | undefined;
  /** Restores storage clusters even though the brokers use Redis. */
  readonly sameRedis?: boolean | undefined;
  /** Also takes over the history that the original has left in its shared buckets. */
  readonly adopt?: boolean;
  /** Adopts although the original still runs. */
  readonly force?: boolean;
  /** Sends reports and samples to the brokers. */
  readonly send: (pages: Pages) => Promise<Imported>;
  /** Receives notes for the operator. */
  readonly log: (line: string) => void;
}

export interface Restored extends Imported {
  /** Reports older than the retention. Their hourly rollups are restored. */
  readonly expired: number;
  /** Samples older than the retention, of which only rollups remain. Absent if the backup has no samples. */
  readonly expiredSamples?: number;
  /** The hosts whose imported series got their rollups back. Absent if the backup has no such rollups. */
  readonly rollupHosts?: number;
  readonly configuration: RestoredConfiguration;
  /** The silences that have not ended. Absent if the backup does not record silences. */
  readonly silences?: number;
  /** The hosts that are retired as in the backup. Absent if the backup has no retirement. */
  readonly retirements?: number;
  /** One sentence for each part of the backup that was not restored. */
  readonly lacks: readonly string[];
  /** The deleted values that were added to existing reports. Absent if there is none. */
  readonly refilled?: number;
  /** One sentence for each reason why deleted data may still be missing. Absent if there is none. */
  readonly warnings?: readonly string[];
}

/** A backup whose files are verified. */
export interface RestoreSource {
  readonly backup: Backup;
  readonly store: PartStore;
  /** Restores the blocks of an incremental backup, and yields the rows that the brokers must ingest. */
  readonly restoreBlocks?: (session: RestoreSession, anchors: RollupAnchors, refill: ReportRefill) => Pages;
  /** Returns the other backups of the cluster in the same destination, oldest first. */
  readonly listOthers?: Parameters<typeof warnOfEarlierDeletion>[2];
}

const NOTHING_IMPORTED: Imported = { accepted: 0, duplicates: 0, late: 0, refused: 0, reasons: [] };
const NO_CONFIGURATION: RestoredConfiguration = { restored: [], kept: [] };

/** @throws {Failure} if the backup's configuration has nowhere to go. */
export async function restoreParts(
  broker: BrokerApi,
  source: RestoreSource,
  options: RestoreOptions,
): Promise<Restored> {
  if (options.only !== undefined) return restoreOnlyDocuments(broker, source, options);
  const { backup, store } = source;
  if (backup.parts === undefined)
    options.log('this backup has version 1: it has no configuration and no rollups older than its reports');
  if (backup.parts?.silences === undefined)
    options.log('this backup does not record silences, so alerts that were silenced will notify');
  for (const gap of backup.lacks) options.log(gap);
  const system = await new BackupRoutes(broker).describe().catch((error: unknown) => {
    if (!(error instanceof Failure) || error.exitCode === EXIT.unavailable) throw error;
    return error;
  });
  const target = await openRefillTarget(broker);
  const refill = new ReportRefill(target);
  const refilling = { ...options, refill, send: (pages: Pages) => options.send(refill.pages(pages)) };
  const restoring =
    system instanceof Failure
      ? restoreWithinLimits(store, backup, system, refilling)
      : withRetirements(broker, source, (retire) =>
          restoreAll(broker, system, source, { ...refilling, retire }),
        );
  const restored = await restoring.finally(target.close);
  const warnings = [
    ...refill.warnings,
    ...(await warnOfEarlierDeletion(broker, backup.time, source.listOthers)),
  ];
  return {
    ...restored,
    duplicates: restored.duplicates + refill.matched,
    lacks: [...restored.lacks, ...refill.gaps],
    ...(refill.values > 0 && { refilled: refill.values }),
    ...(warnings.length > 0 && { warnings }),
  };
}

async function restoreAll(
  broker: BrokerApi,
  system: SystemDescription,
  source: RestoreSource,
  options: RestoreOptions & { readonly refill: ReportRefill; readonly retire: () => Promise<unknown> },
): Promise<Restored> {
  const { backup, store } = source;
  const silences = await restoreSilences(broker, await readWholePart(store, backup.parts?.silences));
  const documents = options.configuration
    ? await readWholePart<ConfigDocument>(store, backup.parts?.configuration)
    : [];
  const configuration = await restoreDocuments(broker, system, documents, options);
  const session = await RestoreSession.open(broker, system);
  try {
    const keptMs = retentionOf(await session.ready(system.hasConfiguration ? configuration.restored : []));
    const { adopt = false } = options;
    if (adopt) await session.adoptBuckets(options.log, options.force);
    for await (const page of readPart<HostRollups>(store, backup.parts?.rollups))
      for (const rollups of page) await session.mergeRollups(rollups);

    const hosts = await readWholePart<PlainReport>(store, backup.parts?.hosts);
    // Version 1 does not record the retention, so any of its expired reports may have been wanted.
    const ages = { keptMs, originalKeptMs: retentionOf(backup.retention ?? []), nowMs: () => Date.now() };
    const replay = new ReportReplay({
      ...ages,
      hosts: new Map(hosts.map((host) => [host.hostId, host])),
      mergeRollups: (rollups) => session.mergeRollups(rollups),
    });
    const samples = new SampleReplay(ages);
    const sampleFiles = backup.parts?.samples;
    const anchors = new RollupAnchors();
    const sealed = source.restoreBlocks?.(session, anchors, options.refill);
    const rows = concat(
      sealed,
      replay.pages(readPart(store, backup.files)),
      samples.pages(readPart(store, sampleFiles)),
    );
    const imported = await options.send(admitFutureRows(rows, session, options.log));
    const rollupFiles = backup.parts?.sampleRollups;
    const rollupHosts = await restoreSampleRollups(readPart(store, rollupFiles), session, anchors, options);
    if (sealed !== undefined || adopt) await session.adoptBlocks();
    const pasts = backup.parts?.pasts;
    if (pasts !== undefined && !system.keepsPasts)
      session.gaps.add(
        'the past labels and outages of hosts need cluster version 12; upgrade, and restore again',
      );
    else if (system.keepsPasts && (pasts ?? backup.parts?.retirements) !== undefined) {
      await options.retire();
      await restorePasts(broker, store, backup.parts);
      // The buckets may have later reports than the backup, which the pasts lack.
      if (adopt) await session.adoptBlocks();
    }
    await restoreMetadata(broker, await readWholePart(store, backup.parts?.metadata));
    const { expired, cutShort } = replay;
    const note = retentionNote(cutShort, 'report');
    if (cutShort > 0 && backup.retention === undefined) options.log(note);
    else if (cutShort > 0) session.gaps.add(note);
    if (samples.cutShort > 0) session.gaps.add(retentionNote(samples.cutShort, 'sample'));
    const ofSamples = sampleFiles && { expiredSamples: samples.expired };
    const ofRollups = rollupFiles && { rollupHosts };
    const ofSilences = backup.parts?.silences && { silences: silences.count };
    const lacks = [...silences.gaps, ...session.gaps];
    const isWhole = backup.hosts === '*' && backup.lacks.length + lacks.length + imported.refused === 0;
    if (isWhole && options.refill.hasUndone(hosts)) await session.recordCompletion(Date.parse(backup.time));
    return { ...imported, expired, ...ofSamples, ...ofRollups, ...ofSilences, configuration, lacks };
  } finally {
    await session.close();
  }
}

/** Returns the number of hosts that have rollups. */
async function restoreSampleRollups(
  stored: AsyncIterable<readonly HostRollups[]>,
  session: RestoreSession,
  anchors: RollupAnchors,
  { send }: RestoreOptions,
): Promise<number> {
  for await (const page of stored) {
    for (const rollups of page) {
      await session.mergeRollups(rollups);
      anchors.add(rollups);
    }
  }
  if (anchors.hostCount === 0) return 0;
  const sent = await send(anchors.pages());
  if (sent.refused > 0)
    session.gaps.add(
      'brokers rejected some hosts of imported series, so queries cannot find their rollups; restore again',
    );
  return anchors.hostCount;
}

function retentionNote(count: number, noun: 'report' | 'sample'): string {
  const remedy = `to keep older ${noun}s, raise historyRetentionMs and restore again`;
  return `skipped ${plural(count, noun)} older than the retention of this system; ${remedy}`;
}

async function* concat(...all: readonly (Pages | undefined)[]): Pages {
  for (const pages of all) yield* pages ?? [];
}

/** The rules need their silences. @throws {Failure} if the backup has none of the wanted documents. */
async function restoreOnlyDocuments(
  broker: BrokerApi,
  { backup, store }: RestoreSource,
  options: RestoreOptions,
): Promise<Restored> {
  const isAll = options.only === 'configuration';
  const stored = await readWholePart<ConfigDocument>(store, backup.parts?.configuration);
  const documents = stored.filter(({ family }) => isAll || family === options.only);
  if (documents.length === 0)
    throw new Failure(
      `cannot restore the ${options.only}: the backup has no such document; use another backup`,
    );
  for (const gap of backup.lacks) options.log(gap);
  const system = await new BackupRoutes(broker).describe();
  const silenceFiles = isAll ? backup.parts?.silences : undefined;
  const silences = await restoreSilences(broker, await readWholePart(store, silenceFiles));
  return {
    ...NOTHING_IMPORTED,
    expired: 0,
    ...(silenceFiles && { silences: silences.count }),
    configuration: await restoreDocuments(broker, system, documents, options),
    lacks: silences.gaps,
  };
}

async function restoreDocuments(
  broker: BrokerApi,
  system: SystemDescription,
  documents: readonly ConfigDocument[],
  options: RestoreOptions,
): Promise<RestoredConfiguration> {
  if (documents.length === 0) return NO_CONFIGURATION;
  const configSync = await findConfigSync(broker, system, options);
  return restoreConfiguration(configSync, documents, !system.isShared || options.sameRedis === true);
}

/** For a token without the right `operate`: the usual limits apply. */
async function restoreWithinLimits(
  store: PartStore,
  { files, parts }: Backup,
  cause: Failure,
  { send, log }: RestoreOptions,
): Promise<Restored> {
  const needs = 'a full restore needs the right "operate"';
  const data = parts?.samples === undefined ? 'reports' : 'reports and samples';
  const gap = `only ${data} within the ingest limits are restored; ${needs}: ${cause.message}`;
  if (parts === undefined) log(gap);
  const imported = await send(readPart(store, [...files, ...(parts?.samples ?? [])]));
  return {
    ...imported,
    expired: 0,
    configuration: NO_CONFIGURATION,
    lacks: parts === undefined ? [] : [gap],
  };
}
