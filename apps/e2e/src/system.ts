/** Paths of the system under test and of the programs that tests need. */
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ensureChromium, ensureStrace } from '../../../tools/services/index.mjs';

/** The root of the checkout. */
export const ROOT = dirname(dirname(dirname(dirname(fileURLToPath(import.meta.url)))));

/** The bundled main program of an app. A benchmark names another built checkout in `BUNDLES_CHECKOUT`. */
export function appMain(app: string): string {
  return join(process.env['BUNDLES_CHECKOUT'] ?? ROOT, 'apps', app, 'bundle', 'main.js');
}

/**
 * Turns self-reports and the `ALERTS` series off for every process that starts from now on, because they add
 * hosts, keys and log entries at unpredictable times. Older releases ignore the variables, and a flag
 * overrides them.
 */
export function turnOffSelfReports(): void {
  process.env['RINGWATCH_SELF_REPORT_INTERVAL_MS'] = '0';
  process.env['RINGWATCH_ALERT_SERIES'] = 'false';
}

const INSTALL = { strace: ensureStrace, chromium: ensureChromium };

/**
 * Returns a program's path, installing it if possible.
 * @throws with the reason otherwise.
 */
export async function ensureProgram(program: keyof typeof INSTALL): Promise<string> {
  const found = await INSTALL[program]();
  if (found.reason !== undefined) throw new Error(found.reason);
  return found.path;
}
