import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chromium, type Browser, type BrowserContext, type Page } from 'playwright-core';
import { ensureProgram } from './system.ts';

/** Disables Chromium's background network traffic. The tests use only this machine. */
const FLAGS = [
  '--no-sandbox',
  '--disable-gpu',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

export const VIEWPORT = { width: 1280, height: 1400 };

/** A headless Chromium for several contexts. */
export async function launchChromium(): Promise<Browser> {
  return chromium.launch({ executablePath: await ensureProgram('chromium'), args: FLAGS });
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
