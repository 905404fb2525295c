/** A copy of a prepared folder, served by brokers, a gateway and a config-sync. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BUILT_IN_RULES } from '@ringwatch/alerting';
import { settledUntilMs } from '@ringwatch/history-blocks';
import type { ChildApp } from '@ringwatch/testing';
import { freePort } from '../../../../tools/services/index.mjs';
import { configure } from '../../src/chaos/configuration.ts';
import { settled } from '../../src/cluster/cluster-state.ts';
import { scrape } from '../../src/scrape.ts';
import { until } from '../../src/until.ts';
import { countStoredReports, type Endpoint } from './client.ts';
import { finalise, resume, type Subject } from './stages.ts';
import type { System } from './system.ts';

const CONVERSION = { timeoutMs: 2_400_000, intervalMs: 1_000 };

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

export interface Deployment {
  /** Whether the built-in rules run. */
  readonly hasRules: boolean;
  /** The further brokers join the first, and copy its history. */
  readonly brokers: number;
  /** Whether the broker converts the history of an earlier release. Its other work is then not awaited. */
  readonly isConverting: boolean;
}

/** @throws unless a query finds every report of the history. */
export async function serve(subject: Subject, stage: string, deployment: Deployment): Promise<ServedSystem> {
  const { history } = subject;
  const { hasRules } = deployment;
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-fleet-history-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  const { system, nowMs } = await resume(subject, stage, folder);
  const configSync = await system.startApp('config-sync', ['--grpc-port=0']);
  // A constant replaces each built-in rule, because the hosts have stopped reporting.
  for (const { key } of hasRules ? [] : BUILT_IN_RULES)
    await configure(configSync, `alert-rules/${key}`, { expression: 'vector(0) > 0', severity: 'info' });
  const brokers = await startBrokers(system, deployment.brokers, [`--consul-url=${configSync.http}`]);
  const broker = brokers[0] as ChildApp;
  const gatewayFlags = [...brokers.map(({ grpc }) => `--brokers=${grpc}`), '--no-evaluate-rules'];
  const gateway = await system.startApp('visualization-gateway', gatewayFlags);
  const endpoint = { url: gateway.http, prometheusUrl: `${gateway.http}/prometheus` };
  const expected = history.hosts.reduce((sum, host) => sum + history.countReports(host), 0);
  const check = async (): Promise<void> => {
    const found = await countStoredReports(endpoint, history);
    if (found !== expected) throw new Error(`a query of ${stage} found ${found} of ${expected} reports`);
  };
  await check();
  if (deployment.isConverting) await convert(subject, broker).then(check);
  // The gateway of release 0.5.0 rotates its queries, and a broker loads its head after the first.
  for (let i = 1; i < brokers.length; i++) await countStoredReports(endpoint, history);
  if (!deployment.isConverting) await Promise.all(brokers.map((one) => system.settle(one)));
  return {
    ...endpoint,
    pids: [...brokers, gateway, system.redis].flatMap((server) => server?.pid ?? []),
    broker,
    configSync,
    nowMs,
    checkClock() {
      if (subject.hasRedis || settledUntilMs(nowMs()) <= 1_000 * history.sealedUntil) return;
      throw new Error('the run has lasted until the sealing of the next hour: select fewer rows with --rows');
    },
  };
}

async function convert(subject: Subject, broker: ChildApp): Promise<void> {
  await finalise(subject, broker);
  const startMs = performance.now();
  const isConverted = async (): Promise<boolean> => {
    const [bytes, backlog] = await scrape(
      broker.http,
      'ringwatch_bucket_bytes',
      'ringwatch_bucket_backlog_seconds',
    );
    return bytes !== 0 && backlog === 0;
  };
  await until('the conversion', isConverted, CONVERSION);
  console.error(`fleet-history: converted in ${Math.round((performance.now() - startMs) / 1_000)} s`);
}

async function startBrokers(system: System, count: number, flags: readonly string[]): Promise<ChildApp[]> {
  if (count === 1) return [await system.startBroker(flags)];
  const ports = await Promise.all(Array.from({ length: count }, () => freePort()));
  const brokers: ChildApp[] = [];
  for (const [i, port] of ports.entries()) {
    const own = [
      `--cluster-port=${port}`,
      `--raft-port=${await freePort()}`,
      `--peers=127.0.0.1:${ports[i === 0 ? 1 : 0]}`,
    ];
    brokers.push(await system.startBroker([...flags, ...own], i === 0 ? undefined : `broker-${i + 1}`));
  }
  await settled(brokers[0] as ChildApp, count);
  return brokers;
}
