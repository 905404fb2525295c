/** The dashboard in Chromium stays live outside the outage, and lists the agent's host and the targets. */
import { hostname } from 'node:os';
import type { Check } from '../check.ts';
import { TARGET_HOSTS } from '../forwarding.ts';
import type { ReferenceSystem } from '../reference-system.ts';
import type { Trial } from '../trial.ts';

const CHECK = 'page';

type ReportPhase = (phase: string | null, atMs: number) => void;

export async function checkPage(trial: Trial, { page }: ReferenceSystem): Promise<Check> {
  const reportPhase: ReportPhase = (phase, atMs) => {
    if (phase !== 'live' && !trial.overlapsOutage(atMs, atMs))
      trial.fail(CHECK, `the connection became "${phase}" at ${new Date(atMs).toISOString()}`);
  };
  await page.exposeFunction('reportPhase', reportPhase);
  const live = page.locator('.app[data-phase="live"]');
  await live.evaluate((app) => {
    const report = Reflect.get(globalThis, 'reportPhase') as ReportPhase;
    const observer = new MutationObserver(() => report(app.getAttribute('data-phase'), Date.now()));
    observer.observe(app, { attributeFilter: ['data-phase'] });
  });
  return {
    recover: () => live.waitFor(),
    async finish() {
      await page.getByRole('button', { name: 'Table' }).click();
      for (const host of [hostname(), TARGET_HOSTS[0] as string])
        await live.getByRole('link', { name: host, exact: true }).waitFor();
      const transport = await page.getByRole('button', { name: /^Transport/ }).getAttribute('aria-label');
      trial.print(`page: live at the end (${transport})`);
      await page.close();
    },
  };
}
