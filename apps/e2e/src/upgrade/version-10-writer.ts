/** Gives a checkout the data of cluster version 10, and records how that data must read back. */
import { exchange, request } from '../json-request.ts';
import { until } from '../until.ts';
import type { Version10Data } from './fixture.ts';
import { HOUR, NOW } from './fixture-reports.ts';
import type { ReleaseSystem } from './release-system.ts';
import { PROMOTED_ATTRIBUTE, readAppliedRetentions, readRetirements } from './version-10-state.ts';

const RETENTION_MS = 20 * 24 * HOUR * 1_000;

export class Version10Writer {
  readonly #system: ReleaseSystem;

  constructor(system: ReleaseSystem) {
    this.#system = system;
  }

  /** Writes the state that a truncation of the log then leaves only in snapshots and stores. */
  async writeHistory(): Promise<void> {
    const url = `${this.#system.configSync}/api/v1/config/brokers/settings`;
    const { value } = (await request(url)) as { value: object };
    const added = { historyRetentionMs: RETENTION_MS, promoteResourceAttributes: [PROMOTED_ATTRIBUTE] };
    await request(url, 'PUT', { ...value, ...added });
    await this.#writeEntries('early');
  }

  /** Writes the same kinds of entries shortly before the `round`th stop, so that the log has them. */
  async recordState(round: number): Promise<Version10Data> {
    await this.#writeEntries(`late_${round}`);
    return {
      retirements: await this.#system.withGateway(readRetirements),
      appliedRetentions: await readAppliedRetentions(this.#system.broker),
    };
  }

  async #writeEntries(name: string): Promise<void> {
    const hostId = `retired_${name}`;
    const metric = `refilled_${name}`;
    const reports = [30, 20, 10].map((age) => ({
      hostId,
      timestamp: NOW - age,
      metrics: { load1: age / 8, [metric]: age },
    }));
    await this.#system.send(reports.map((report) => ({ sent: report, expected: report })));
    await this.#deleteAndRefill(hostId, metric);
    const path = `api/v1/host/retirement?id=${hostId}`;
    await this.#system.withGateway((url) => request(`${url}/${path}`, 'PUT'));
    await this.#applyRetention();
  }

  async #deleteAndRefill(hostId: string, metric: string): Promise<void> {
    const system = this.#system;
    const folder = `backup-of-${hostId}`;
    await system.runCli('store', 'backup', folder, '--hosts', hostId, '--no-configuration');
    await system.deleteSeries(`match[]=${metric}`);
    await system.runCli('store', 'restore', folder, '--no-configuration');
  }

  async #applyRetention(): Promise<void> {
    const api = `${this.#system.broker}/api/v1/retention`;
    await until('the applied retention', async () => {
      const { body } = await exchange(`${api}/preview`);
      const { digest, rules = [] } = body as { digest?: string; rules?: { historyMs: number }[] };
      if (!rules.some(({ historyMs }) => historyMs === RETENTION_MS)) return false;
      const { ok } = await fetch(`${api}/apply?digest=${digest}`, { method: 'POST' });
      return ok;
    });
  }
}
