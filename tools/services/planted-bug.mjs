/** Plants a bug in source code, to prove that a fuzzer or a simulation finds the bug. */
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Copies the folder `sources`, replaces `from` with `to` in `file`, and imports the copy of `entry`. */
export async function importWithBug(sources, [file, from, to], entry = 'index.ts') {
  // Inside the library, so that its dependencies resolve. Git ignores this folder. A new folder below `src`
  // would make the bundles stale.
  const parent = fileURLToPath(new URL('../out-tsc', sources.href.replace(/(.*\/src\/).*/, '$1')));
  await mkdir(parent, { recursive: true });
  const folder = await mkdtemp(join(parent, 'planted-'));
  try {
    await cp(sources, folder, { recursive: true, filter: (path) => !path.endsWith('.spec.ts') });
    const text = await readFile(join(folder, file), 'utf8');
    await writeFile(join(folder, file), applyEdit(text, { file, find: from, replace: to }));
    return await import(join(folder, entry));
  } finally {
    await rm(folder, { recursive: true });
  }
}

/**
 * Applies an edit to `text`.
 * @throws unless `find` occurs exactly once, which means that the code has changed.
 */
export function applyEdit(text, { file, find, replace }) {
  const pattern = new RegExp(
    find
      .trim()
      .split(/\s+/)
      .map((word) => RegExp.escape(word))
      .join(String.raw`\s+`),
    'g',
  );
  const found = [...text.matchAll(pattern)];
  const [match] = found;
  if (match === undefined || found.length > 1) {
    throw new Error(`${file} has ${found.length} matches, expected 1, for: ${find.trim()}`);
  }
  return text.slice(0, match.index) + replace + text.slice(match.index + match[0].length);
}
