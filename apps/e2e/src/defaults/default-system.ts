/** The system and the Chromium that the suites of this folder share. Each starts at its first use. */
import { hostname } from 'node:os';
import type { Browser, BrowserContext, BrowserContextOptions } from 'playwright-core';
import { launchChromium, VIEWPORT } from '../browser.ts';
import { request } from '../json-request.ts';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { until } from '../until.ts';

let system: Promise<Launched> | undefined;
let chromium: Promise<Browser> | undefined;

/** `npm start`, with rules and self-reports. @param flags apply only to the first call. */
export function sharedSystem(flags: readonly string[] = []): Promise<Launched> {
  system ??= launch(...flags);
  return system;
}

/** Returns a broker's address and PID from the launcher's output. */
export async function findBroker(name: string): Promise<{ address: string; pid: number }> {
  const output = (await sharedSystem()).output();
  const line = new RegExp(`${name}\\s+http://(\\S+).+process (\\d+)`).exec(output);
  if (line === null) throw new Error(`no ${name} in\n${output}`);
  return { address: line[1] as string, pid: Number(line[2]) };
}

/** Opens a browser context with empty cookies, storage and cache. */
export async function openContext(options: BrowserContextOptions = {}): Promise<BrowserContext> {
  chromium ??= launchChromium();
  return (await chromium).newContext({ viewport: VIEWPORT, ...options });
}

/** Deletes every host except the agent's, so that a suite does not see the hosts of earlier suites. */
export async function deleteTestHosts(): Promise<void> {
  const { url } = await sharedSystem();
  const listTestHosts = async (): Promise<string[]> => {
    const { hosts } = (await request(`${url}api/v1/hosts`)) as { hosts: { hostId: string }[] };
    return hosts.map(({ hostId }) => hostId).filter((hostId) => hostId !== hostname());
  };
  for (const hostId of await listTestHosts())
    await request(`${url}api/v1/host?id=${encodeURIComponent(hostId)}`, 'DELETE');
  await until('the deletion of the test hosts', async () => (await listTestHosts()).length === 0);
}

export async function stopShared(): Promise<void> {
  await Promise.all([stopLaunchers(), chromium?.then((browser) => browser.close())]);
}
