/**
 * Loads a library with a bug planted in its source, so that a spec can prove that its fuzzer finds the bug.
 */
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Copies the folder `sources`, replaces `from` with `to` in `file`, and imports the copy of `entry`. */
export async function importWithBug(sources, [file, from, to], entry = 'index.ts') {
  // Inside the library, so that its dependencies resolve. Git ignores this folder.
  const parent = fileURLToPath(new URL('../out-tsc', sources));
  await mkdir(parent, { recursive: true });
  const folder = await mkdtemp(join(parent, 'planted-'));
  try {
    await cp(sources, folder, { recursive: true, filter: (path) => !path.endsWith('.spec.ts') });
    const text = await readFile(join(folder, file), 'utf8');
    if (!text.includes(from)) throw new Error(`cannot plant a bug: ${file} does not contain ${from}`);
    await writeFile(
      join(folder, file),
      text.replace(from, () => to),
    );
    return await import(join(folder, entry));
  } finally {
    await rm(folder, { recursive: true });
  }
}
