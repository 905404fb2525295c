/** A copy of a prepared folder, served by a broker, a gateway and a config-sync. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BUILT_IN_RULES } from '@ringwatch/alerting';
import { settledUntilMs } from '@ringwatch/history-blocks';
import type { ChildApp } from '@ringwatch/testing';
import { configure } from '../../src/chaos/configuration.ts';
import { countStoredReports, type Endpoint } from './client.ts';
import { resume, type Subject } from './stages.ts';

export interface ServedSystem extends Endpoint {
  /** The processes that serve a query. */
  readonly pids: readonly number[];
  readonly broker: ChildApp;
  readonly configSync: ChildApp;
  /** Reads the servers' clock. */
  readonly nowMs: () => number;
  /** @throws once the broker is due to seal another hour, which would distort the figures. */
  checkClock(): void;
}

/** @throws unless a query finds every report of the history. */
export async function serve(subject: Subject, stage: string, hasRules: boolean): Promise<ServedSystem> {
  const { history } = subject;
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-fleet-history-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  const { system, nowMs } = await resume(subject, stage, folder);
  const configSync = await system.startApp('config-sync', ['--grpc-port=0']);
  // A constant replaces each built-in rule, because the hosts have stopped reporting.
  for (const { key } of hasRules ? [] : BUILT_IN_RULES)
    await configure(configSync, `alert-rules/${key}`, { expression: 'vector(0) > 0', severity: 'info' });
  const broker = await system.startBroker([`--consul-url=${configSync.http}`]);
  const gatewayFlags = [`--brokers=${broker.grpc}`, '--no-evaluate-rules'];
  const gateway = await system.startApp('visualization-gateway', gatewayFlags);
  const endpoint = { url: gateway.http, prometheusUrl: `${gateway.http}/prometheus` };
  const found = await countStoredReports(endpoint, history);
  const expected = history.hosts.reduce((sum, host) => sum + history.countReports(host), 0);
  if (found !== expected) throw new Error(`a query of ${stage} found ${found} of ${expected} reports`);
  // The broker loads its head meanwhile.
  await system.settle(broker);
  return {
    ...endpoint,
    pids: [broker, gateway, system.redis].flatMap((server) => server?.pid ?? []),
    broker,
    configSync,
    nowMs,
    checkClock() {
      if (subject.hasRedis || settledUntilMs(nowMs()) <= 1_000 * history.sealedUntil) return;
      throw new Error('the run has lasted until the sealing of the next hour: select fewer rows with --rows');
    },
  };
}
