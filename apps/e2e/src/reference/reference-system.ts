/** Installs and starts ringwatch, and the programs around it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import * as services from '../../../../tools/services/index.mjs';
import { openBrowser } from '../browser.ts';
import { awaitQuic, readLatest, userEnvironment, UserFolder } from '../install/installed-package.ts';
import type { RunningProcess, RunningSystem, SystemSummary } from '../install/installed-package.ts';
import { ROOT } from '../system.ts';
import { startFaultyExporters, type FaultyExporters } from './faulty-exporters.ts';
import { forwardedUntilMs, prometheusConfiguration, TARGET_HOSTS } from './forwarding.ts';
import { ruleFiles, rulesNote } from './host-rules.ts';
import { controlLeaderOf, leadAllGroups } from './leaders.ts';
import { openLoadBalancer } from './load-balancer.ts';
import type { Trial } from './trial.ts';

const START_MS_MAX = 120_000;

export interface ReferenceSystem extends SystemSummary {
  /** Every process that the launcher started. */
  readonly processes: readonly RunningProcess[];
  /** The base URL of ringwatch's Prometheus API. */
  readonly api: string;
  readonly prometheus: services.Server;
  readonly faultyExporters: FaultyExporters;
  /** The dashboard's overview. */
  readonly page: Page;
}

/** Resolves when every target has arrived in ringwatch, the rules are imported and the page is live. */
export async function startReferenceSystem(trial: Trial): Promise<ReferenceSystem> {
  const user = await install(trial);

  // Prometheus starts first, because it waits 5 s before its first scrape.
  const balancer = await openLoadBalancer();
  trial.onEnd(() => balancer.close());
  const exporter = keep(trial, await services.startNodeExporter({ args: trial.plan.exporterFlags }));
  const faultyExporters = await startFaultyExporters();
  trial.onEnd(() => faultyExporters.close());
  const configuration = prometheusConfiguration(
    trial.plan,
    exporter.port,
    faultyExporters.port,
    balancer.url,
  );
  const prometheus = keep(trial, await services.startPrometheus({ configuration }));

  const running = await user.start(...(trial.plan.isSingle === true ? ['--single'] : []));
  trial.onEnd(() => running.stop());
  const { brokers, configSync, gateway, agent } = running.summary;
  const processes = [...brokers, configSync, gateway, agent];
  await trial.until('the first elections', () => leadAllGroups(brokers), START_MS_MAX);
  // The broker that will be killed gets Prometheus' first connection.
  const leader = await controlLeaderOf(brokers);
  balancer.forwardTo([leader, ...brokers.filter((broker) => broker !== leader)].map(({ url }) => url));
  await user.run(
    'node_modules/.bin/ringwatch',
    '--broker',
    running.broker,
    'rules',
    'import',
    ...ruleFiles(),
  );
  trial.print(`${brokers.length} brokers run with ${rulesNote}`);

  const page = await openPage(trial, running);
  const api = `${gateway.url}/prometheus`;
  await trial.until('every target', async () => (await forwardedUntilMs(api)) > 0, START_MS_MAX);
  trial.print(`the page is live, and Prometheus forwards ${TARGET_HOSTS.length} targets`);
  return { ...running.summary, processes, api, prometheus, faultyExporters, page };
}

async function install(trial: Trial): Promise<UserFolder> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-reference-'));
  trial.onEnd(() => {
    if (trial.problems.length === 0) rmSync(folder, { recursive: true });
    else trial.print(`the data and the logs remain in ${folder}`);
  });
  const env = { ...userEnvironment(), ...trial.plan.env };
  const user = new UserFolder(folder, { env });
  await user.install(ROOT);
  trial.print(`installed the tarball on Node ${(await user.run('node', '--version')).trim()}`);
  return user;
}

function keep(trial: Trial, server: services.Server | services.Missing): services.Server {
  if (server.reason !== undefined) throw new Error(server.reason);
  // A clean stop of Prometheus would wait a minute for its remote write queue.
  trial.onEnd(() => server.kill().then(() => server.stop()));
  return server;
}

async function openPage(trial: Trial, running: RunningSystem): Promise<Page> {
  const browser = await openBrowser();
  trial.onEnd(() => browser.close());
  await awaitQuic(running);
  await readLatest(running, hostname());
  const page = await browser.newPage();
  page.on('pageerror', (error) => trial.fail('page', String(error)));
  await page.goto(running.gateway);
  await page.locator('.app[data-phase="live"]').waitFor({ timeout: START_MS_MAX });
  return page;
}
