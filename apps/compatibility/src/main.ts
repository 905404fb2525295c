/** The `record` target: replaces the baseline with the surface of a built checkout, by default this one. */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { BASELINE, CHECKOUT, readSurface, selectDocumented } from './surface.ts';

const checkout = resolve(process.argv[2] ?? CHECKOUT);
const items = selectDocumented(checkout, await readSurface(checkout));
writeFileSync(BASELINE, `${items.join('\n')}\n`);
console.log(`recorded ${items.length} items in ${BASELINE}`);
