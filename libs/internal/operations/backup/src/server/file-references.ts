/** Finds and rewrites the paths in `start.yml`, a receivers file and a Prometheus configuration. */
import { dirname, resolve } from 'node:path';
import { decodeText } from '@ringwatch/kernel/text';
import { YamlTree, type Entry } from '@ringwatch/yaml-tree';
import type { ServerFile, Syntax } from './server-part.ts';

export interface FileReference {
  /** The path or pattern as the file has it. */
  readonly written: string;
  /** The same, as an absolute path or pattern. */
  readonly target: string;
  /** Set if the target names further files. */
  readonly syntax: Syntax | undefined;
  readonly isFolder: boolean;
  /** The line of its key or list item, from 1. */
  readonly line: number;
}

const SETTINGS_KEYS = new Set(['receivers', 'prometheus-config']);
const PATH_VARIABLE = /^RINGWATCH_(.*_FILE|ACCESS|CREDENTIALS_DIR|SESSION_KEYS)$/;
const LIST_KEYS = new Set(['files', 'templates', 'rule_files', 'scrape_config_files']);
/** The user chooses the keys below these keys, so a name that ends in `_file` has no meaning there. */
const FREE_FORM_KEYS = new Set([
  'body',
  'details',
  'external_labels',
  'inhibit_rules',
  'labels',
  'params',
  'proxy_connect_header',
]);
/** An alias can make the tree cyclic. */
const DEPTH_MAX = 32;

/** @throws {Fault} if the file is not text. @returns the references in the order of the text. */
export function findReferences({ path, syntax, content }: ServerFile): FileReference[] {
  if (syntax === undefined) return [];
  const tree = new YamlTree(decodeText(content, { source: path }));
  // The aliases of a value have its node.
  const byNode = new Map<Entry['node'], FileReference>();
  const visit = (entry: Entry, key: string, depth: number): void => {
    if (FREE_FORM_KEYS.has(key) || depth > DEPTH_MAX) return;
    const { kind } = tree.describe(entry);
    if (kind === 'list') for (const item of tree.list(entry, key)) visit(item, key, depth + 1);
    if (kind === 'mapping')
      for (const [name, value] of tree.fields(entry, key)) visit(value, name, depth + 1);
    if (kind === 'list' || kind === 'mapping' || !namesFile(syntax, key)) return;
    const written = tree.text(entry, key).trim();
    if (written === '' || byNode.has(entry.node)) return;
    const isConfiguration = SETTINGS_KEYS.has(key) || key === 'scrape_config_files';
    const target = resolve(dirname(path), written);
    const { line } = entry;
    byNode.set(entry.node, {
      written,
      target,
      syntax: isConfiguration ? 'configuration' : undefined,
      isFolder: key.endsWith('_DIR'),
      line,
    });
  };
  for (const root of tree.roots) visit(root, '', 0);
  return [...byNode.values()].toSorted((a, b) => a.line - b.line);
}

/**
 * Returns the content of `file` for its new `path`. Only the references that would break are changed.
 * `unresolved` has the targets that the content should name, but does not.
 */
export async function rewriteReferences(
  file: ServerFile,
  path: string,
  relocate: (target: string) => Promise<string>,
): Promise<{ readonly content: Buffer; readonly unresolved: readonly string[] }> {
  const changes: FileReference[] = [];
  for (const reference of findReferences(file)) {
    const target = await relocate(reference.target);
    if (resolve(dirname(path), reference.written) !== target) changes.push({ ...reference, target });
  }
  if (changes.length === 0) return { content: file.content, unresolved: [] };
  let text = decodeText(file.content, { source: file.path });
  // A change may join two lines, so the last goes first.
  for (const change of changes.toReversed()) text = replaceValue(text, change);
  const content = Buffer.from(text);
  const named = new Set(findReferences({ ...file, path, content }).map(({ target }) => target));
  return { content, unresolved: changes.map(({ target }) => target).filter((target) => !named.has(target)) };
}

/** The YAML tree keeps lines but not offsets, so the value is searched from its line on. */
function replaceValue(text: string, { line, written, target }: FileReference): string {
  const lines = text.split(/(?<=\n|\r(?!\n))/);
  const literal = RegExp.escape(written);
  const value = new RegExp(String.raw`(?<=[\s[,:])(?:[>|][+-]?\s+)?(['"]?)${literal}\1(?=[\s,\]}]|$)`);
  const rest = lines.splice(line - 1).join('');
  return lines.join('') + rest.replace(value, () => JSON.stringify(target));
}

function namesFile(syntax: Syntax, key: string): boolean {
  if (syntax === 'settings') return SETTINGS_KEYS.has(key) || PATH_VARIABLE.test(key);
  return LIST_KEYS.has(key) || (key.endsWith('_file') && !key.endsWith('_log_file'));
}
