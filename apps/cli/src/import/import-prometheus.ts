/** Connects `ringwatch import prometheus` to the source, the brokers and the terminal. */
import { systemClock as clock } from '@ringwatch/kernel/system';
import { rollupRecordToJson } from '@ringwatch/metrics';
import {
  BackupRoutes,
  EXIT,
  Failure,
  readTokenFile,
  retentionOf,
  throttleProgress,
  unixSeconds,
  type BrokerApi,
} from '@ringwatch/operator-client';
import {
  findPairStartMs,
  importHistory,
  ImportWriter,
  PrometheusSource,
  scrapingStartMs,
  type ImportPosition,
  type ImportProgress,
  type ImportTarget,
  type PairMember,
} from '@ringwatch/prometheus-import';
import { parseDuration } from '@ringwatch/promql';
import { ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import { ImportCheckpoint } from './import-checkpoint.ts';
import { findPairMember, LiveSeries } from './live-series.ts';

export interface ImportFlags {
  readonly since: string;
  readonly until?: string | undefined;
  readonly match?: string;
  readonly keepLabel?: readonly string[];
  readonly keepBounds?: boolean;
  readonly rate?: string;
  readonly sourceTokenFile?: string;
}

export type Imported = ImportWriter['totals'] & {
  readonly since: string;
  readonly until: string;
  readonly refusals: Readonly<Record<string, string>>;
  /** The metrics whose native histograms were skipped beyond the retention. */
  readonly nativeHistograms: readonly string[];
};

const BAR_WIDTH = 12;

export async function importPrometheus(
  broker: BrokerApi,
  url: string,
  flags: ImportFlags,
): Promise<Imported> {
  const { since, until, match, keepLabel: keptLabels } = flags;
  const samplesPerSecond = Number(flags.rate ?? Infinity);
  if (!(samplesPerSecond >= 1))
    throw new Failure(`--rate is "${flags.rate}"; use a number from 1`, EXIT.usage);
  const live = new LiveSeries(broker);
  const { source, member } = await openSource(live, url, flags);
  const routes = new BackupRoutes(broker);
  const { retention } = await routes.describe();
  const target: ImportTarget = {
    writeSamples: (batch) => routes.backfill(batch),
    writeHistograms: (request) => routes.backfill(request, 'backfill/histograms'),
    mergeRollups: (hostId, records) =>
      routes.mergeRollups({ hostId, records: records.map(rollupRecordToJson) }),
    retentionMsOf: retentionOf(retention),
  };
  const writer = new ImportWriter({ target, clock, samplesPerSecond, warn: log });
  const { totals, expiredHistograms } = writer;
  const { id } = await broker.cluster();
  const checkpoint = new ImportCheckpoint([id, source.url, since, until, match, keptLabels]);
  const saved = checkpoint.load();
  const from = saved?.position ?? (await firstPosition(live, member, flags));
  if (saved !== undefined) log(`resuming at ${isoOf(from.doneMs)}; delete ${checkpoint.path} to start again`);
  Object.assign(totals, saved?.totals);
  for (const name of saved?.expiredHistograms ?? []) expiredHistograms.add(name);
  const save = (position: ImportPosition): void =>
    checkpoint.save({ position, totals, expiredHistograms: [...expiredHistograms] });
  save(from);
  log(`importing ${isoOf(from.startMs)} to ${isoOf(from.endMs)}; repeat the command to resume`);
  await writer.writeMetadata(await source.metadata());
  const report = throttleProgress(log);
  await importHistory(from, {
    source,
    writer,
    retentionsMs: retention.map(({ keptMs }) => keptMs),
    clock,
    save,
    onProgress: (progress) => report(() => progressText(progress, totals.written + totals.rolledUp)),
    warn: log,
  });
  checkpoint.delete();
  await routes.settleHistory();
  return {
    since: isoOf(from.startMs),
    until: isoOf(from.endMs),
    ...totals,
    refusals: Object.fromEntries(writer.refusals),
    nativeHistograms: [...expiredHistograms],
  };
}

/** `member` is set if the imported series join those of an HA pair. */
async function openSource(
  live: LiveSeries,
  url: string,
  { match, keepLabel: keptLabels = [], keepBounds = false, sourceTokenFile }: ImportFlags,
): Promise<{ source: PrometheusSource; member?: PairMember }> {
  const options = { url, match, keptLabels, token: readTokenFile(sourceTokenFile) };
  const source = await PrometheusSource.open({
    ...options,
    readHaSettings: async () => (await live.listPairs())?.settings,
    listLiveMetrics: keepBounds ? undefined : live.listMetrics,
  });
  const listing = await live.listPairs();
  if (listing === undefined && keptLabels.length > 0)
    log('warning: cannot list HA pairs; for a member of one, omit its replica label and pass --end');
  const member = listing && findPairMember(listing, source.externalLabels);
  if (member === undefined) return { source };
  for (const name of source.externalLabels.keys())
    if (name !== listing?.settings?.replicaLabel && !keptLabels.includes(name))
      log(`warning: the history joins the series of its HA pair only with --keep-label ${name}`);
  return keptLabels.includes(member.clusterLabel) ? { source, member } : { source };
}

async function firstPosition(
  live: LiveSeries,
  member: PairMember | undefined,
  { since, until }: ImportFlags,
): Promise<ImportPosition> {
  const nowMs = Math.floor(clock.nowMs());
  const startMs = timeMsOf(since, nowMs);
  const endMs =
    until === undefined ? await defaultEndMs(live, member, nowMs) : Math.min(nowMs, timeMsOf(until, nowMs));
  if (startMs < endMs) return { phase: 'samples', startMs, endMs, doneMs: endMs };
  throw new Failure(
    `cannot import ${isoOf(startMs)} to ${isoOf(endMs)}: use a range within the last 400 days`,
    EXIT.usage,
  );
}

async function defaultEndMs(
  { stepsOf }: LiveSeries,
  member: PairMember | undefined,
  nowMs: number,
): Promise<number> {
  const startMs =
    member === undefined
      ? await scrapingStartMs(stepsOf, nowMs)
      : await findPairStartMs(member, stepsOf, nowMs);
  if (startMs === undefined) return nowMs;
  const event = member === undefined ? 'ringwatch began to scrape' : "the HA pair's remote_write began";
  log(`the import ends at ${isoOf(startMs)}, when ${event}; --end overrides that`);
  return startMs;
}

function timeMsOf(text: string, nowMs: number): number {
  const ageMs = /[a-z]$/.test(text) ? parseDuration(text) : undefined;
  // A small number is an age without its unit, not a time in 1970.
  if (ageMs === undefined && /^\d{1,8}(\.\d+)? ?[a-z]*$/i.test(text))
    throw new Failure(
      `"${text}" is not a valid age: use a whole number and a unit, as in 12h or 90d`,
      EXIT.usage,
    );
  const timeMs = ageMs === undefined ? unixSeconds(text, nowMs) * 1_000 : nowMs - ageMs;
  return Math.max(nowMs - ROLLUP_RETENTION_MS, Math.round(timeMs));
}

function progressText({ share, timeMs }: ImportProgress, samples: number): string {
  const bar = '#'.repeat(Math.round(share * BAR_WIDTH)).padEnd(BAR_WIDTH, '-');
  return `[${bar}] ${Math.floor(100 * share)}% ${isoOf(timeMs).slice(0, 10)}, ${samples} samples`;
}

function isoOf(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/\.\d+Z$/, 'Z');
}

function log(line: string): void {
  process.stderr.write(`${line}\n`);
}
