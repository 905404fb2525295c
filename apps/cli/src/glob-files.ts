import { glob, stat } from 'node:fs/promises';
import { basename, resolve } from 'node:path';

/**
 * Lists the files that match `pattern`, in sorted order, without hidden ones. It follows symbolic links,
 * because the files of a mounted ConfigMap are links.
 */
export async function globFiles(pattern: string, cwd = '.', skippedFolder?: string): Promise<string[]> {
  // Node's exclusion patterns match nothing if `cwd` contains glob syntax.
  const exclude = (path: string): boolean => basename(path) === skippedFolder;
  const files: string[] = [];
  for await (const path of glob(pattern, { cwd, exclude, followSymlinks: true })) {
    const kind = await stat(resolve(cwd, path)).catch(() => undefined);
    if (kind?.isFile() === true) files.push(path);
  }
  return files.sort();
}
