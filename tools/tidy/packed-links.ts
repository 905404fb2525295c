/** A page in the `ringwatch` package must link only to files that the package contains. */
import { posix } from 'node:path';
import { listLinks } from './doc-paths.ts';
import type { Finding, Workspace } from './workspace.ts';

const ALWAYS_PACKED = ['README.md', 'LICENSE', 'package.json'];

export function* packedLinks(workspace: Workspace): Generator<Finding> {
  const { files = [] } = JSON.parse(workspace.files.get('package.json') ?? '{}') as { files?: string[] };
  const patterns = [...ALWAYS_PACKED, ...files].filter((pattern) => !pattern.startsWith('!'));
  const isPacked = (path: string): boolean =>
    patterns.some((pattern) => path.startsWith(`${pattern}/`) || posix.matchesGlob(path, pattern));
  for (const [path, text] of workspace.files) {
    if (!path.endsWith('.md') || !isPacked(path)) continue;
    for (const target of new Set(listLinks(path, text))) {
      if (isPacked(target)) continue;
      const message = `${target} is not packed; name it without a link, or add it to "files" in package.json`;
      yield { rule: 'packed-link', path, line: 0, message };
    }
  }
}
