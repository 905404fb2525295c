/** Paths of the system under test and of the programs that tests need. */
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ensureChromium, ensureStrace } from '../../../tools/services/index.mjs';

/** The root of the checkout. */
export const ROOT = dirname(dirname(dirname(dirname(fileURLToPath(import.meta.url)))));

/** The bundled main program of an app. */
export function appMain(app: string): string {
  return join(ROOT, 'apps', app, 'bundle', 'main.js');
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
