/** Gives a checkout the data of cluster version 8, and records how that data must read back. */
import { exchange, request } from '../json-request.ts';
import { startHistorySource } from '../prometheus/history-source.ts';
import { encodeWriteRequest, remoteWrite, type WrittenSeries } from '../prometheus/remote-write.ts';
import { until } from '../until.ts';
import type { Version8Data } from './fixture.ts';
import { DOCUMENTS, HOUR, NOW } from './fixture-reports.ts';
import type { ReleaseSystem } from './release-system.ts';
import * as documents from './version-8-documents.ts';
import * as series from './version-8-series.ts';
import { readFileRule, readSilences } from './version-8-state.ts';

export class Version8Writer {
  readonly #long: WrittenSeries[] = [];
  readonly #system: ReleaseSystem;
  #state: Omit<Version8Data, 'long'> = { alerts: [], silences: [] };

  constructor(system: ReleaseSystem) {
    this.#system = system;
  }

  /** Writes the configuration, and the samples that a truncation of the log then leaves only in pages. */
  async writeHistory(): Promise<void> {
    const system = this.#system;
    const config = `${system.configSync}/api/v1/config`;
    const settings = { nodeExporterAliases: false, haPairs: series.HA_PAIRS };
    await request(`${config}/brokers/settings`, 'PUT', { ...DOCUMENTS['brokers/settings'], ...settings });
    await request(`${config}/dashboards/${documents.DASHBOARD_KEY}`, 'PUT', documents.DASHBOARD);
    const ruleFile = system.writeInput('rules.yml', documents.ruleFileText());
    const configSync = new URL(system.configSync).host;
    await system.runCli(
      'rules',
      'import',
      ruleFile,
      '--as',
      documents.RULE_FILE,
      '--config-sync',
      configSync,
    );
    await system.withGateway(addSilences);
    await this.#importArchive();
    await this.#write(series.rolledUpSeries(series.BUILT_HOURS));
    await this.#writeLongSeries(NOW - 60);
  }

  /** Records the state before a stop. Call it after the log is truncated. */
  async recordState(): Promise<void> {
    const system = this.#system;
    // The settings have reached the brokers by now, so this write elects its replica.
    await this.#write([series.fromReplica(series.pairSample(NOW), 'elected')]);
    for (const broker of system.brokers) await until('the rollups', () => hasBuiltRollups(broker));
    this.#state = await system.withGateway(async (url) => {
      await until('the alert', async () => (await readFileRule(url))?.alerts[0]?.state === 'firing');
      const alerts = (await readFileRule(url))?.alerts ?? [];
      return { alerts, silences: await readSilences(url) };
    });
  }

  /** Writes samples that only the log has at the `round`th stop. */
  async finishRound(round: number): Promise<Version8Data> {
    await this.#system.writeUnflushed(() => this.#writeLongSeries(NOW + round * 3));
    return { ...this.#state, long: [...this.#long] };
  }

  async #importArchive(): Promise<void> {
    const { start, hours } = series.ARCHIVED_HOURS;
    const source = await startHistorySource();
    try {
      await remoteWrite(source.url, encodeWriteRequest(series.rolledUpSeries(series.ARCHIVED_HOURS)));
      const range = ['--since', String(start), '--until', String(start + hours * HOUR)];
      await this.#system.runCli('import', 'prometheus', source.url, ...range);
    } finally {
      await source.stop();
    }
  }

  async #writeLongSeries(start: number): Promise<void> {
    const long = series.longSeries(start);
    await this.#write(long);
    this.#long.push(...long);
  }

  async #write(written: readonly WrittenSeries[]): Promise<void> {
    await remoteWrite(this.#system.broker, encodeWriteRequest(written));
  }
}

async function addSilences(gateway: string): Promise<void> {
  const url = `${gateway}/api/v1/silences`;
  await request(url, 'POST', documents.ACTIVE_SILENCE);
  const { id } = (await request(url, 'POST', documents.ENDED_SILENCE)) as { id: string };
  await request(`${url}/${id}`, 'DELETE');
}

/** A broker that is still connecting to Redis may respond with 503. */
export async function hasBuiltRollups(broker: string): Promise<boolean> {
  const url = `${broker}/api/v1/backup/rollups?hostId=${series.BUILT_HOURS.name}&source=imported&start=0`;
  const { status, body } = await exchange(url);
  return status === 200 && (body['records'] as unknown[]).length > 0;
}
