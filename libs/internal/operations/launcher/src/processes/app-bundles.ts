/** Locates the apps' bundles. A checkout and the installed package both have `apps/NAME/bundle`. */
import { join } from 'node:path';

export type App = 'broker' | 'visualization-gateway' | 'config-sync' | 'agent' | 'single';

/** @param cliBundle the folder of the CLI's own bundle. */
export function mainOf(cliBundle: string, app: App): string {
  return join(cliBundle, '..', '..', app, 'bundle', 'main.js');
}
