/** Gives a release the data of cluster version 7, and records how that data must read back. */
import { setTimeout as sleep } from 'node:timers/promises';
import { request } from '../json-request.ts';
import { describeRequest, send, type ApiRequest } from '../prometheus/api-client.ts';
import { encodeWriteRequest, remoteWrite, type WrittenSeries } from '../prometheus/remote-write.ts';
import { until } from '../until.ts';
import type { RecordedQuery, Version7Data } from './fixture.ts';
import { listFixtureAlerts } from './fixture-alerts.ts';
import { ALERT_STATES, RECORDED_METRIC, revisions, routedReport } from './fixture-documents.ts';
import { NOW } from './fixture-reports.ts';
import { bufferedSeries, describedGauge, flushedSeries, loggedSeries } from './fixture-series.ts';
import type { ReleaseSystem } from './release-system.ts';

/** A rule's write has completed or timed out after this time. */
const RULE_WRITE_MS = 12_000;

export class Version7Writer {
  readonly #imported: WrittenSeries[] = [];
  readonly #system: ReleaseSystem;
  readonly #nowMs: () => number;

  constructor(system: ReleaseSystem, nowMs: () => number) {
    this.#system = system;
    this.#nowMs = nowMs;
  }

  /** Writes the configuration, and the samples that a truncation of the log then leaves only in pages. */
  async writeHistory(): Promise<void> {
    const system = this.#system;
    await this.#import(flushedSeries());
    await request(`${system.broker}/otlp/v1/metrics`, 'POST', describedGauge());
    for (const [i, [name, value]] of revisions(system.configSync).entries()) {
      const url = `${system.configSync}/api/v1/config/${name}?reason=change-${i}`;
      await request(url, value === undefined ? 'DELETE' : 'PUT', value);
    }
    await system.withGateway((url) => until('the alerts', () => hasAllAlerts(`${url}/prometheus`)));
    await system.send([routedReport('stored')]);
  }

  /** Records the release's state before the `round`th stop, and writes samples that only its log has. */
  async finishRound(round: number): Promise<Version7Data> {
    const system = this.#system;
    const histories: Record<string, unknown> = {};
    for (const [name] of revisions(system.configSync))
      histories[name] = await request(`${system.configSync}/api/v1/config/${name}/history`);
    const derived = await system.withGateway(async (url) => {
      const api = `${url}/prometheus`;
      await until('the alerts', () => hasAllAlerts(api));
      return { queries: await this.#recordQueries(api), alerts: await listFixtureAlerts(api) };
    });
    await system.writeUnflushed(() => this.#import(loggedSeries(round)));
    return { ...derived, histories, imported: [...this.#imported], buffered: bufferedSeries() };
  }

  async #import(series: readonly WrittenSeries[]): Promise<void> {
    await remoteWrite(this.#system.broker, encodeWriteRequest(series));
    this.#imported.push(...series);
  }

  /** Queries the series and metadata that the release produced itself. */
  async #recordQueries(api: string): Promise<RecordedQuery[]> {
    const time = Math.floor(this.#nowMs() / 1_000);
    await sleep(RULE_WRITE_MS);
    const requests: ApiRequest[] = [
      { path: 'query', params: { query: `${RECORDED_METRIC}[1h]`, time } },
      // The steps reveal the staleness markers that end the pending state.
      {
        path: 'query_range',
        params: { query: 'ALERTS{alertname=~"Queue.*"}', start: NOW, end: time, step: 1 },
      },
      { path: 'query', params: { query: 'cache_size_bytes[1h]', time } },
      { path: 'metadata', params: { metric: 'cache_size_bytes' } },
    ];
    const queries: RecordedQuery[] = [];
    for (const query of requests) {
      const response = await send(api, query);
      const data = (response.body.data ?? {}) as { result?: object };
      if (response.body.warnings !== undefined || Object.keys(data.result ?? data).length === 0)
        throw new Error(`${describeRequest(query)} is empty or partial: ${JSON.stringify(response.body)}`);
      queries.push({ request: query, response });
    }
    return queries;
  }
}

async function hasAllAlerts(api: string): Promise<boolean> {
  const alerts = await listFixtureAlerts(api);
  return Object.entries(ALERT_STATES).every(([name, state]) => {
    return alerts.filter((alert) => alert.labels['alertname'] === name && alert.state === state).length === 2;
  });
}
