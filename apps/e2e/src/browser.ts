import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chromium, type BrowserContext, type Page } from 'playwright-core';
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

/** A headless Chromium with a fresh profile. */
export async function openBrowser(): Promise<BrowserContext> {
  const executablePath = await ensureProgram('chromium');
  const profile = mkdtempSync(join(tmpdir(), 'ringwatch-profile-'));
  return chromium.launchPersistentContext(profile, {
    executablePath,
    args: FLAGS,
    viewport: { width: 1280, height: 1400 },
  });
}

/** Removes WebTransport from a page, for tests that observe or disturb its WebSocket. */
export async function withoutQuic(page: Page): Promise<void> {
  await page.addInitScript(() => void Reflect.deleteProperty(globalThis, 'WebTransport'));
}
