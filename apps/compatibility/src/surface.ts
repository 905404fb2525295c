/**
 * The public surface of a built checkout, with one line per item. A line starts with its kind, such as
 * `export` or `route`.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readCommands, readFlags } from './commands.ts';
import { readExports } from './exports.ts';
import { readServers } from './servers.ts';
import { readDeclaredMetrics, readRpcs } from './sources.ts';

export const CHECKOUT = join(import.meta.dirname, '../../..');
export const BASELINE = join(import.meta.dirname, '../baseline/surface.txt');

const USER_DOCS = ['README.md', 'docs/**/*.md', '{apps,libs}/*/README.md'];
/** These pages also name items that are not public. */
const OTHER_DOCS = ['docs/internals/**'];
/** The references of the other kinds are generated from the code, so they show every item. */
const SELECTED_KINDS = /^(export|metric|rpc) /;

export async function readSurface(checkout: string): Promise<string[]> {
  const items = [
    ...readExports(checkout),
    ...readCommands(checkout),
    ...readFlags(checkout),
    ...readDeclaredMetrics(checkout),
    ...readRpcs(checkout),
    ...(await readServers(checkout)),
  ];
  return [...new Set(items)].toSorted();
}

/** Keeps an export, a metric or an rpc only if the user docs have its name in a code span or block. */
export function selectDocumented(checkout: string, items: readonly string[]): string[] {
  const pages = globSync(USER_DOCS, { cwd: checkout, exclude: OTHER_DOCS });
  const texts = pages.map((page) => readFileSync(join(checkout, page), 'utf8'));
  const code = texts.flatMap((text) => text.match(/```[^]*?```|`[^`]+`/g) ?? []);
  const words = new Set(code.join().match(/\w+/g));
  return items.filter(
    (item) => !SELECTED_KINDS.test(item) || words.has(item.slice(item.lastIndexOf(' ') + 1)),
  );
}
