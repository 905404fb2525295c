/** The `record` target: writes the reports of a release. */
import { resolve } from 'node:path';
import { CHECKOUT, recordRelease } from './release.ts';

const EXIT_USAGE = 64;
const USAGE = `usage: nx run compatibility:record -- NAME [CHECKOUT]

Records the public surface of CHECKOUT (an absolute path; default: this checkout) as release NAME.
Build the checkout first: nx run-many -t build bundle`;

const [name = '', checkout = CHECKOUT, ...extra] = process.argv.slice(2);
if (!/^\w[\w.-]*$/.test(name) || extra.length > 0) {
  console.error(USAGE);
  process.exit(EXIT_USAGE);
}
await recordRelease(name, resolve(checkout));
console.log(`recorded apps/compatibility/releases/${name}`);
