/**
 * A data fixture is a Brotli-compressed tar archive of:
 *
 *     data/          the data folder, as `npm start` lays it out
 *     backup/        incremental backups, from cluster version 9
 *     fixture.json   what the release acknowledged, and the content of Redis
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import type { PlainReport } from '@ringwatch/metrics';
import type { ApiRequest, ApiResponse } from '../prometheus/api-client.ts';
import type { WrittenSeries } from '../prometheus/remote-write.ts';
import type { StoredAlert } from './fixture-alerts.ts';
import type { RedisKey } from './redis-dump.ts';
import type { Batch } from './version-11-series.ts';

export interface FixtureId {
  /** The name of the release that wrote the fixture. */
  readonly release: string;
  readonly store: 'embedded' | 'redis';
  readonly stop: 'clean' | 'killed';
}

export interface Manifest {
  /** The release's wall clock when it stopped. */
  readonly stoppedAtMs: number;
  /** The acknowledged reports, as they must read back. */
  readonly acknowledged: readonly PlainReport[];
  /** The reports in the agent's buffer, as they must read back. */
  readonly buffered: readonly PlainReport[];
  /** Hosts that were deleted, or whose reports were all refused. */
  readonly absentHosts: readonly string[];
  /** Configuration documents as config-sync returned them, by `family/key`. */
  readonly documents: Readonly<Record<string, unknown>>;
  readonly redis: readonly RedisKey[];
  /** Absent for the releases before cluster version 7. */
  readonly version7?: Version7Data | undefined;
  /** Absent for the releases before cluster version 8. */
  readonly version8?: Version8Data | undefined;
  /** Absent for the releases before cluster version 9. */
  readonly version9?: Version9Data | undefined;
  /** Absent for the releases before cluster version 10. */
  readonly version10?: Version10Data | undefined;
  /** Absent for the releases before cluster version 11. */
  readonly version11?: Version11Data | undefined;
}

export interface Version7Data {
  /** The acknowledged samples, in the order of their writes. */
  readonly imported: readonly WrittenSeries[];
  /** The samples in the agent's buffer. */
  readonly buffered: readonly WrittenSeries[];
  /** The release's responses for recorded series, `ALERTS`, an OTLP metric and its metadata. */
  readonly queries: readonly RecordedQuery[];
  readonly alerts: readonly StoredAlert[];
  /** The histories of rules and routes as config-sync returned them, by `family/key`. */
  readonly histories: Readonly<Record<string, unknown>>;
}

export interface Version8Data {
  /** The acknowledged samples of the series with long keys and host ids. */
  readonly long: readonly WrittenSeries[];
  /** The alerts of the rule that belongs to a file. */
  readonly alerts: readonly StoredAlert[];
  /** The silences as the gateway listed them. */
  readonly silences: readonly object[];
}

export interface Version9Data {
  /** The samples in history blocks that no deletion covers. */
  readonly sealed: readonly WrittenSeries[];
  /** The messages to a receiver as the gateway listed them. */
  readonly deliveries: readonly object[];
  readonly haPairs: readonly object[];
  /** The newest backup has this many of the acknowledged reports, from the first. */
  readonly backedUpReports: number;
}

export interface Version10Data {
  /** The retired hosts as the gateway listed them. */
  readonly retirements: readonly object[];
  /** The ids of the applied retentions. */
  readonly appliedRetentions: readonly string[];
}

export interface Version11Data {
  /** The acknowledged batches of histograms and deltas. */
  readonly batches: readonly Batch[];
}

export interface RecordedQuery {
  readonly request: ApiRequest;
  readonly response: ApiResponse;
}

export interface Fixture extends Manifest {
  /** A fresh folder that holds the unpacked archive. */
  readonly folder: string;
  readonly data: string;
}

export const BACKUP_FOLDER = 'backup';
const MANIFEST = 'fixture.json';
const ARCHIVE_BYTES_MAX = 512 * 1024 * 1024;

function pathOf({ release, store, stop }: FixtureId): string {
  return join(import.meta.dirname, 'testdata', `${release}-${store}-${stop}.tar.br`);
}

/** Archives `folder/data` and any backups with the manifest. */
export function saveFixture(id: FixtureId, folder: string, manifest: Manifest): void {
  writeFileSync(join(folder, MANIFEST), JSON.stringify(manifest));
  const anonymous = ['--owner=0', '--group=0', '--numeric-owner', '--mtime=@0', '--sort=name'];
  const backups = manifest.version9 === undefined ? [] : [BACKUP_FOLDER];
  const tar = execFileSync('tar', ['-c', ...anonymous, '-C', folder, 'data', ...backups, MANIFEST], {
    maxBuffer: ARCHIVE_BYTES_MAX,
  });
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  writeFileSync(pathOf(id), brotliCompressSync(tar, { params }));
}

export function unpackFixture(id: FixtureId): Fixture {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-fixture-'));
  execFileSync('tar', ['-x', '-f', '-', '-C', folder], {
    input: brotliDecompressSync(readFileSync(pathOf(id))),
  });
  const manifest = JSON.parse(readFileSync(join(folder, MANIFEST), 'utf8')) as Manifest;
  return { ...manifest, folder, data: join(folder, 'data') };
}

/** Environment variables under which the wall clock of a Node process shows `timeMs` now. */
export function shiftedClockEnv(timeMs: number): Record<string, string> {
  return {
    NODE_OPTIONS: `--import=${new URL('./shifted-clock.ts', import.meta.url).href}`,
    FIXTURE_CLOCK_OFFSET_MS: String(timeMs - Date.now()),
  };
}
