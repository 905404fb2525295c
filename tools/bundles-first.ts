/**
 * Vitest global setup that builds the bundles. Otherwise the first `npm start` in a test would rebuild them
 * while other tests start brokers from them.
 */
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { APPS, updateBundles } from './launch/bundles.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));

export async function setup(): Promise<void> {
  await updateBundles(root, APPS, () => undefined);
}
