/** Paths in docs and header comments must exist, and every library must have a README. */
import { posix } from 'node:path';
import { projectOf, type Finding, type Workspace } from './workspace.ts';

const TICKED = /`((?:apps|libs|tools|docs|docker)\/[\w./-]*[\w/])`/g;
const TESTED_BY = /Tested by([^]*?)\*\//;
const LINK = /\]\((?!https?:|#|mailto:)([^)#\s]+)(?:#[^)]*)?\)/g;

/** Returns the files that the page at `path` links to, relative to the root. */
export function listLinks(path: string, text: string): string[] {
  return Array.from(text.matchAll(LINK), ([, target = '']) => posix.join(posix.dirname(path), target));
}

export function* docPaths(workspace: Workspace): Generator<Finding> {
  const known = new Set<string>(workspace.files.keys());
  for (const path of workspace.files.keys()) {
    for (let at = posix.dirname(path); at !== '.'; at = posix.dirname(at)) known.add(at);
  }
  for (const [path, text] of workspace.files) {
    if (!path.endsWith('.md')) continue;
    const named = [
      ...Array.from(text.matchAll(TICKED), ([, target = '']) => target),
      ...listLinks(path, text),
    ];
    for (const target of named) {
      if (known.has(target.replace(/\/$/, ''))) continue;
      yield { rule: 'doc-path', path, line: 0, message: `${target} does not exist` };
    }
  }
  const names = new Set(Array.from(known, (path) => posix.basename(path)));
  for (const path of workspace.code) {
    const [, tests = ''] = TESTED_BY.exec(workspace.files.get(path) ?? '') ?? [];
    for (const [target] of tests.matchAll(/[\w./-]+\.(ts|cc)\b/g)) {
      const isKnown = [target, posix.join(posix.dirname(path), target)].some((at) => known.has(at));
      if (isKnown || names.has(target)) continue;
      yield { rule: 'doc-path', path, line: 0, message: `${target} does not exist` };
    }
  }
  for (const path of known) {
    if (!path.startsWith('libs/') || path !== `${projectOf(path)}/package.json`) continue;
    const readme = `${projectOf(path)}/README.md`;
    if (!known.has(readme))
      yield { rule: 'readme', path: readme, line: 0, message: 'every library has a README' };
  }
}
