/** A client of a broker's routes for backups and imports. */
import { setTimeout as delay } from 'node:timers/promises';
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { compileGlob } from '@ringwatch/kernel';
import type { JsonRollupRecord } from '@ringwatch/metrics';
import { Failure, type BrokerApi } from './broker-api.ts';
import { EXIT } from './exit-codes.ts';

/** Report retention by glob of host ids; the first match applies. */
export type Retention = SystemDescription['retention'];

export type SystemDescription = BrokerResponses['describeBackup'];

export type RestoreModeState = BrokerResponses['renewRestoreMode'];

/** A line of the part `rollups`, and the body of a request that restores it. */
export interface HostRollups {
  readonly hostId: string;
  readonly records: readonly JsonRollupRecord[];
}

export type BackupSilence = BrokerResponses['backUpSilences']['silences'][number];

type RollupPage = BrokerResponses['getRollups'];

/** A restarting broker is awaited for a minute, and the steps of a deletion for 20 minutes. */
const ATTEMPTS_MAX = { outage: 30, deletion: 600 };
const RETRY_MS = 2_000;

export class BackupRoutes {
  constructor(private readonly broker: BrokerApi) {}

  async describe(): Promise<SystemDescription> {
    return (await this.broker.request('GET', 'backup')) as SystemDescription;
  }

  async readRollups(hostId: string, start: number, isImported = false): Promise<RollupPage> {
    const source = isImported ? '&source=imported' : '';
    const path = `backup/rollups?hostId=${encodeURIComponent(hostId)}&start=${start}${source}`;
    return (await withRetries(() => this.broker.request('GET', path))) as RollupPage;
  }

  async mergeRollups(value: HostRollups): Promise<void> {
    await withRetries(() => this.broker.request('POST', 'backup/rollups', { headers: {}, value }));
  }

  async backfill(
    value: Buffer,
    path: 'backfill' | 'backfill/histograms' = 'backfill',
  ): Promise<BrokerResponses['backfill']> {
    const response = await withRetries(() => this.broker.request('POST', path, { headers: {}, value }));
    return response as BrokerResponses['backfill'];
  }

  async listSilences(): Promise<readonly BackupSilence[]> {
    const response = await withRetries(() => this.broker.request('GET', 'backup/silences'));
    return (response as BrokerResponses['backUpSilences']).silences;
  }

  async restoreSilence(value: BackupSilence): Promise<BrokerResponses['restoreSilence']> {
    const response = await withRetries(() =>
      this.broker.request('POST', 'backup/silences', { headers: {}, value }),
    );
    return response as BrokerResponses['restoreSilence'];
  }

  /** @param everyMs 0 removes the schedule. */
  async recordSchedule(destination: string, everyMs: number, isComplete: boolean): Promise<void> {
    const value = { destination, everyMs, isComplete };
    await this.broker.request('POST', 'backup/schedules', { headers: {}, value });
  }

  async renewRestoreMode(futureMs = 0): Promise<RestoreModeState> {
    const query = futureMs > 0 ? `?futureMs=${futureMs}` : '';
    return (await this.broker.request('PUT', `backup/restore-mode${query}`)) as RestoreModeState;
  }

  async recordRestore(backupMs: number, elapsedMs: number): Promise<void> {
    await this.broker.request('POST', `backup/restores?backupMs=${backupMs}&elapsedMs=${elapsedMs}`);
  }

  async endRestoreMode(): Promise<void> {
    await this.broker.request('DELETE', 'backup/restore-mode');
  }

  /**
   * Waits until no broker reports a gap for the rows that have expired in its log. Never rejects, because a
   * periodic flush ends such a gap too.
   */
  async settleHistory(): Promise<void> {
    const brokers = this.broker.reachActive(await this.broker.membersIfReadable());
    await Promise.allSettled(brokers.map((broker) => broker.request('POST', 'backup/settle')));
  }
}

/** @returns a function from a host id to its retention in milliseconds; Infinity where no glob matches. */
export function retentionOf(retention: Retention): (hostId: string) => number {
  const rules = retention.map(({ hosts, keptMs }) => ({ matches: compileGlob(hosts), keptMs }));
  return (hostId) => rules.find(({ matches }) => matches(hostId))?.keptMs ?? Infinity;
}

async function withRetries(request: () => Promise<unknown>): Promise<unknown> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await request();
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      const isTransient = error.exitCode === EXIT.unavailable || error.reason === 'write_contended';
      const attemptsMax = ATTEMPTS_MAX[error.reason === 'deletion_pending' ? 'deletion' : 'outage'];
      if (!isTransient || attempt >= attemptsMax) throw error;
      await delay(RETRY_MS);
    }
  }
}
