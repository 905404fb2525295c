/** Prometheus and ringwatch behind one interface, for the benchmark `alerts`. */
import { execFile } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BUILT_IN_RULES } from '@ringwatch/alerting';
import { ChildApp } from '@ringwatch/testing';
import { startPrometheus, startRedis } from '../../../tools/services/index.mjs';
import { configure } from '../src/chaos/configuration.ts';
import { QuerySystem } from '../src/prometheus/query-system.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { scrape } from '../src/scrape.ts';
import { appMain } from '../src/system.ts';
import type { Store } from './compared-stores.ts';

export interface RuleCounts {
  evaluated: number;
  /** Prometheus counts iterations of a group. */
  missed: number;
  failed: number;
}

export interface RuleServer {
  /** Accepts remote_write. */
  readonly url: string;
  /** Accepts reports. Undefined for Prometheus. */
  readonly system?: QuerySystem;
  readonly pids: readonly number[];
  loadRules(yaml: string): Promise<void>;
  counts(): Promise<RuleCounts>;
  activeAlerts(): Promise<number>;
  stop(): Promise<unknown>;
}

export async function startRulePrometheus(): Promise<RuleServer> {
  const file = join(mkdtempSync(join(tmpdir(), 'ringwatch-alerts-')), 'rules.yaml');
  writeFileSync(file, 'groups: []');
  const server = await required(startPrometheus({ configuration: `rule_files: ["${file}"]` }));
  return {
    url: server.url,
    pids: [server.pid],
    async loadRules(yaml) {
      writeFileSync(file, yaml);
      process.kill(server.pid, 'SIGHUP');
    },
    counts: () => countsOf([server.url], 'prometheus_rule', 'group_iterations_missed_total'),
    async activeAlerts() {
      const response = await fetch(`${server.url}/api/v1/alerts`);
      return ((await response.json()) as { data: { alerts: unknown[] } }).data.alerts.length;
    },
    stop: () => server.stop(),
  };
}

/** The built-in rules are replaced by a constant. */
export async function startRuleSystem(store: Store, brokers: number): Promise<RuleServer> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-alerts-'));
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(folder, 'sync')];
  const sync = await ChildApp.start({ main: appMain('config-sync'), args });
  for (const { key } of BUILT_IN_RULES)
    await configure(sync, `alert-rules/${key}`, { expression: 'vector(0) > 0', severity: 'info' });
  const redis = store === 'Redis' ? await required(startRedis()) : undefined;
  const flags = ['--consul-url', sync.http, ...(redis ? ['--redis-url', redis.url] : [])];
  const system = await QuerySystem.start(16, flags, brokers);
  const urls = system.brokers.map(({ http }) => http);
  return {
    url: system.broker.http,
    system,
    pids: [...system.brokers, ...(redis ? [redis] : [])].map(({ pid }) => pid),
    async loadRules(yaml) {
      const file = join(folder, 'rules.yaml');
      writeFileSync(file, yaml);
      const command = ['rules', 'import', '--config-sync', new URL(sync.http).host, file];
      await promisify(execFile)(process.execPath, [appMain('cli'), ...command]);
    },
    counts: () => countsOf(urls, 'ringwatch_rule', 'evaluations_missed_total'),
    async activeAlerts() {
      const counts = await Promise.all(urls.map((url) => scrape(url, 'ringwatch_alerts')));
      return Math.max(...counts.flat());
    },
    stop: () => Promise.all([system.stop(), redis?.stop()]),
  };
}

async function countsOf(urls: readonly string[], prefix: string, missedName: string): Promise<RuleCounts> {
  const names = ['evaluations_total', missedName, 'evaluation_failures_total'];
  const counts = { evaluated: 0, missed: 0, failed: 0 };
  for (const url of urls) {
    const values = await scrape(url, ...names.map((name) => `${prefix}_${name}`));
    counts.evaluated += values[0] as number;
    counts.missed += values[1] as number;
    counts.failed += values[2] as number;
  }
  return counts;
}
