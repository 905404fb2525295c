// Provides the programs that specs name in their tags, and skips the specs of the missing ones.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CATALOG } from './catalog.mjs';
import { findProgram, MISSING_VARIABLE } from './find-program.mjs';

const IGNORED_FOLDERS = /^(\..*|node_modules|dist|bundle|out-tsc)$/;
/** A list of tags may be inline or a constant of the spec. */
const DECLARATIONS = /@module-tag \S+|(\btags:|\bconst [A-Z_]+ =) \[[^\]]*\]|\btestServer\('\w+'\)/g;

/** Returns the programs that the files `*.SUITE.spec.ts` below `folder` name in a tag or in `testServer`. */
export function neededPrograms(folder, suite) {
  const isFull = process.env.FULL_TESTS === 'true';
  const words = listFiles(folder)
    .filter((path) => path.endsWith(`.${suite}.spec.ts`))
    .filter((path) => isFull || !path.endsWith(`.full.${suite}.spec.ts`))
    .flatMap((path) => readFileSync(path, 'utf8').match(DECLARATIONS) ?? [])
    .flatMap((declaration) => declaration.split(/[ ']/));
  return Object.keys(CATALOG).filter((name) => words.includes(name));
}

/** Provides programs for this process and its children. Returns the reason of each missing program. */
export async function providePrograms(names) {
  const missing = {};
  for (const name of names) {
    const { reason } = await findProgram(name);
    if (reason !== undefined) missing[name] = reason;
  }
  process.env[MISSING_VARIABLE] = JSON.stringify(missing);
  return Object.values(missing);
}

/** Returns Vitest's tag definitions. It first provides the programs, unless `npm test` has done so. */
export async function programTags(folder, suite) {
  if (process.env[MISSING_VARIABLE] === undefined) {
    const reasons = await providePrograms(neededPrograms(folder, suite));
    if (reasons.length > 0 && process.env.CI === 'true') throw new Error(reasons.join('\n'));
    for (const reason of reasons) console.error(`SKIPPED ${reason}`);
  }
  const missing = JSON.parse(process.env[MISSING_VARIABLE]);
  // `skip: false` would override the other tags of a test.
  return Object.keys(CATALOG).map((name) => (name in missing ? { name, skip: true } : { name }));
}

function listFiles(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (!entry.isDirectory()) return [path];
    return IGNORED_FOLDERS.test(entry.name) ? [] : listFiles(path);
  });
}
