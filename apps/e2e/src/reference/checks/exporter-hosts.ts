/** Machines with node exporter are on the map with moving values, rank in Top, and raise the host alerts. */
import type { Page } from 'playwright-core';
import { firstCellOf } from '../../page/map-cell.ts';
import type { Check } from '../check.ts';
import { FAILING_HOST, FAULTY_HOSTS, STRAINED_HOST } from '../faulty-exporters.ts';
import { TARGET_HOSTS } from '../forwarding.ts';
import type { ReferenceSystem } from '../reference-system.ts';
import type { Trial } from '../trial.ts';
import { pollRules } from './rules.ts';

const CHECK = 'exporter hosts';
const PAGE_MS_MAX = 60_000;

/** The host of each alert that the trial provokes. */
export const PROVOKED_ALERTS: Readonly<Record<string, string>> = {
  HostOffline: FAILING_HOST,
  HostDiskNearlyFull: STRAINED_HOST,
  HostMemoryLow: STRAINED_HOST,
};

export function checkExporterHosts(trial: Trial, system: ReferenceSystem): Check {
  system.faultyExporters.fail();
  const hasOneAlert = async (name: string, host: string): Promise<boolean> => {
    const rule = (await pollRules(trial, system)).find((each) => each.name === name);
    const alerts = rule?.alerts.filter(({ labels }) => labels['instance'] === host) ?? [];
    const mustFire = trial.plan.firingHostAlerts.includes(name);
    return alerts.length === 1 && (!mustFire || alerts[0]?.state === 'firing');
  };
  return {
    async settle() {
      for (const [name, host] of Object.entries(PROVOKED_ALERTS))
        await trial.until(`one ${name} for ${host}`, () => hasOneAlert(name, host));
    },
    async finish() {
      const page = await system.page.context().newPage();
      page.on('pageerror', (error) => trial.fail(CHECK, String(error)));
      await checkMap(trial, page, system.gateway.url);
      await page.goto(`${system.gateway.url}/top?k=100&range=5m`);
      for (const name of [STRAINED_HOST, ...TARGET_HOSTS])
        await page.getByRole('link', { name, exact: true }).waitFor();
      await page.locator('tbody tr', { hasText: STRAINED_HOST }).getByText('100 %').first().waitFor();
      await page.close();
      trial.print(`${CHECK}: on the map and in Top`);
    },
  };
}

async function checkMap(trial: Trial, page: Page, url: string): Promise<void> {
  const awaitCell = async (search: string, expected: RegExp, count = 1): Promise<void> => {
    await page.goto(`${url}/?${search}`);
    const seen = new Set<string>();
    const observe = async (): Promise<boolean> => {
      const match = expected.exec(await firstCellOf(page));
      if (match !== null) seen.add(match[0]);
      return seen.size >= count;
    };
    await trial.until(`${count} different cells like ${String(expected)}`, observe, PAGE_MS_MAX);
  };
  await awaitCell('find=job:node+node-', /^node-1, online: CPU busy [\d.]+ %/);
  // The agent's host is the only other machine.
  const total = TARGET_HOSTS.length + FAULTY_HOSTS.length + 1;
  await page.getByRole('button', { name: `${TARGET_HOSTS.length} of ${total} hosts` }).waitFor();
  await awaitCell(`find=${FAILING_HOST}`, /, offline:/);
  await awaitCell(`find=${STRAINED_HOST}&metric=load`, /online: Load \(1 min\) \d+(\.\d+)?/, 2);
}
