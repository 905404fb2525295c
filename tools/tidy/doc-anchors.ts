/** A link to a section of a page must name one of that page's headings. */
import { posix } from 'node:path';
import type { Finding, Workspace } from './workspace.ts';

const SECTION_LINK = /\]\((?!https?:)([^)#\s]+\.md)?#([^)\s]+)\)/g;
const CODE_BLOCK = /^```[^]*?^```/gm;
const HEADING = /^#+ (.+)/gm;

/** Returns the anchors that GitHub derives from the headings, without its suffixes for repeated headings. */
function listAnchors(page: string): string[] {
  const prose = page.replaceAll(CODE_BLOCK, '');
  return Array.from(prose.matchAll(HEADING), ([, title = '']) => {
    const words = title.toLowerCase().replaceAll(/[^\p{L}\p{N}_ -]/gu, '');
    return words.replaceAll(' ', '-');
  });
}

export function* docAnchors(workspace: Workspace): Generator<Finding> {
  for (const [path, text] of workspace.files) {
    if (!path.endsWith('.md')) continue;
    for (const [, file = posix.basename(path), anchor = ''] of text.matchAll(SECTION_LINK)) {
      const target = posix.join(posix.dirname(path), file);
      const page = workspace.files.get(target);
      // docPaths reports a missing page.
      if (page === undefined || listAnchors(page).includes(anchor)) continue;
      yield { rule: 'doc-path', path, line: 0, message: `${target} has no heading for #${anchor}` };
    }
  }
}
