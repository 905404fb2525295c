import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const LIBRARY = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
/** A long host name is one word in two boxes, which axe takes for two words that its link's label lacks. */
const RULES = [{ id: 'label-content-name-mismatch', selector: ':not(.host-link:has(.host-name.long))' }];

/** A script that defines `axe` in a page. */
export const AXE = `${LIBRARY};axe.configure(${JSON.stringify({ rules: RULES })})`;
