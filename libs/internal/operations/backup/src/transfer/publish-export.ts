import { statSync } from 'node:fs';
import { rename } from 'node:fs/promises';

/**
 * Gives a finished export its name. A smaller export may come from a mistaken range, or from a cluster that
 * lost its data, so the largest file that such exports replace is kept.
 * @returns the new path of the replaced file, if it is kept.
 */
export async function publishExport(part: string, file: string): Promise<string | undefined> {
  const previous = `${file}.previous`;
  const isKept = fileBytes(file) > Math.max(fileBytes(part), fileBytes(previous));
  if (isKept) await rename(file, previous);
  await rename(part, file);
  return isKept ? previous : undefined;
}

function fileBytes(path: string): number {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats?.isFile() ? stats.size : 0;
}
