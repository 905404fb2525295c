/** Finds Prometheus' test scripts. They are not part of this project. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The `.test` files in and below PROMQL_CONFORMANCE_DIR; none if the variable is not set. */
export function scriptFiles(): { readonly name: string; readonly text: string }[] {
  const folder = process.env['PROMQL_CONFORMANCE_DIR'];
  if (folder === undefined || folder === '') return [];
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.test'),
  );
  return names.sort().map((name) => ({ name, text: readFileSync(join(folder, name), 'utf8') }));
}
