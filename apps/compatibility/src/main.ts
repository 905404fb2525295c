/** The `record` target: writes the reports of a release. */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { CHECKOUT, recordBehaviour, recordSurface } from './release.ts';

const EXIT_USAGE = 64;
const USAGE = `usage: nx run compatibility:record -- NAME [CHECKOUT] [--only-behaviour]

Records the surface and behaviour of CHECKOUT (an absolute path; default: this checkout) as release NAME.
Build the checkout first: nx run-many -t build bundle`;

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { 'only-behaviour': { type: 'boolean', default: false } },
});
const [name = '', checkout = CHECKOUT, ...extra] = positionals;
if (!/^\w[\w.-]*$/.test(name) || extra.length > 0) {
  console.error(USAGE);
  process.exit(EXIT_USAGE);
}
if (!values['only-behaviour']) await recordSurface(name, resolve(checkout));
await recordBehaviour(name, resolve(checkout));
console.log(`recorded apps/compatibility/releases/${name}`);
