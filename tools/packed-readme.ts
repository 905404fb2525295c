/** Adapts a project's README to a tarball, which lacks the pages that the README links to. */
import { posix } from 'node:path';

const RELATIVE_LINK = /\[([^\]]+)\]\((?!https?:|#|mailto:)([^)#\s]+)(?:#[^)]*)?\)/g;
const NOTE = 'A path in parentheses names a file of the `ringwatch` package, or of a clone.';

/**
 * Replaces each link that leaves the tarball with its text and the path of its target.
 * @param project the README's folder, relative to the workspace.
 * @param isPacked receives a path relative to that folder.
 */
export function toPackedReadme(readme: string, project: string, isPacked: (path: string) => boolean): string {
  const packed = readme.replaceAll(RELATIVE_LINK, (link, text: string, target: string) => {
    const isInside = !posix.normalize(target).startsWith('..') && isPacked(target);
    return isInside ? link : `${text} (\`${posix.join(project, target)}\`)`;
  });
  return packed === readme ? readme : `${packed}\n${NOTE}\n`;
}
