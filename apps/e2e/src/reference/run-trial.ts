/** Runs the reference trial, which docs/internals/reference-trial.md describes. */
import type { Check, StartCheck } from './check.ts';
import { checkAlerts } from './checks/alerts.ts';
import { checkExporterHosts } from './checks/exporter-hosts.ts';
import { checkLiveFeed } from './checks/live-feed.ts';
import { checkLogs } from './checks/logs.ts';
import { checkPage } from './checks/page.ts';
import { checkQueries } from './checks/queries.ts';
import { measureResources } from './checks/resources.ts';
import { checkRules } from './checks/rules.ts';
import type { Plan } from './plan.ts';
import { startReferenceSystem } from './reference-system.ts';
import { runScenario } from './scenario.ts';
import { Trial } from './trial.ts';

const CHECKS: readonly StartCheck[] = [
  checkLiveFeed,
  checkPage,
  checkQueries,
  checkRules,
  checkAlerts,
  checkExporterHosts,
  checkLogs,
  measureResources,
];

/** @returns the problems. A trial that passes has none. */
export async function runTrial(plan: Plan, signal: AbortSignal): Promise<string[]> {
  const trial = new Trial(plan, signal);
  await trial.attempt('start', async () => {
    const system = await startReferenceSystem(trial);
    const checks: Check[] = [];
    for (const start of CHECKS) checks.push(await start(trial, system));
    await trial.attempt('scenario', () => runScenario(trial, system, checks));
    await trial.stopLoops();
    for (const check of checks) await trial.attempt('finish', () => check.finish());
  });
  await trial.end();
  trial.print(`the reference trial ${trial.problems.length === 0 ? 'passed' : 'failed'}`);
  return trial.problems;
}
