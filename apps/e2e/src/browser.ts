import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chromium, type Browser, type BrowserContext, type Page } from 'playwright-core';
import { ensureProgram } from './system.ts';

/**
 * The address bar's popups cost a second of CPU per window, even without a display. Chromium reads only the
 * last list of features, so this list repeats those of Playwright that affect navigation or the network.
 */
const DISABLED_FEATURES = [
  'WebUIOmniboxPopup',
  'WebUIOmniboxAimPopup',
  'AimEnabled',
  'AvoidCorsURLLoaderRestartOnRedirect',
  'AvoidUnnecessaryBeforeUnloadCheckSync',
  'DestroyProfileOnBrowserClose',
  'HttpsFirstBalancedModeAutoEnable',
  'HttpsUpgrades',
  'LensOverlay',
  'MediaRouter',
  'NetworkTimeServiceQuerying',
  'OptimizationHints',
  'PaintHolding',
  'PreconnectToSearch',
  'ThirdPartyStoragePartitioning',
];

/** Disables Chromium's background network traffic. The tests use only this machine. */
const FLAGS = [
  '--no-sandbox',
  '--disable-gpu',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  `--disable-features=${DISABLED_FEATURES.join(',')}`,
];

export const VIEWPORT = { width: 1280, height: 1400 };

/** A headless Chromium for several contexts. */
export async function launchChromium(executablePath?: string): Promise<Browser> {
  return chromium.launch({
    executablePath: executablePath ?? (await ensureProgram('chromium')),
    args: FLAGS,
  });
}

/** A headless Chromium with a fresh profile. */
export async function openBrowser(): Promise<BrowserContext> {
  const executablePath = await ensureProgram('chromium');
  const profile = mkdtempSync(join(tmpdir(), 'ringwatch-profile-'));
  return chromium.launchPersistentContext(profile, {
    executablePath,
    args: FLAGS,
    viewport: VIEWPORT,
  });
}

/** Removes WebTransport from a page, for tests that observe or disturb its WebSocket. */
export async function withoutQuic(page: Page): Promise<void> {
  await page.addInitScript(() => void Reflect.deleteProperty(globalThis, 'WebTransport'));
}
