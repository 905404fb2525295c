/** Collects a receivers file and the files that it names, so that they can be copied into one folder. */
import { hash } from 'node:crypto';
import { basename, dirname, relative, resolve } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { checkReceiversFile, inspectReceiversFile } from '@ringwatch/receivers';
import { YamlTree, type Entry } from '@ringwatch/yaml-tree';
import { GENERATED, quoteYaml, toLines } from '../output/quote.ts';
import { readInputFile } from './input-file.ts';
import type { Files } from './inventory.ts';

export const RECEIVERS_FILE = 'receivers.yml';

export interface ReceiverFiles {
  readonly files: Files;
  /** Whether the file sets `built_in_inhibitions`, to either value. */
  readonly choosesInhibitions: boolean;
  readonly hints: readonly string[];
}

/** The user chooses the keys below these keys, so a name that ends in `_file` has no meaning there. */
const FREE_FORM_KEYS = new Set(['body', 'inhibit_rules', 'proxy_connect_header']);

const ALIASES_FILE = 'receiver-file-names.tmpl';

/** The limit of a receivers file. */
const COPY_BYTES_MAX = 256 * 1024;

/** Tells what the texts at and below a key are. */
type Meaning = 'setting' | 'path' | 'free-form';

/** @throws {Fault} `invalid_argument`, with the line of each error in the receivers file. */
export async function readReceivers(path: string): Promise<ReceiverFiles> {
  const bytes = readInputFile(path);
  const hints = await checkReceiversFile(path);
  const tree = new YamlTree(decodeText(bytes, { source: path }));
  const root = tree.roots[0] as Entry;
  const choosesInhibitions = tree.fields(root, 'the file').has('built_in_inhibitions');
  const files = new Map<string, string | Buffer>();
  const copy = (written: string): string => {
    const name = nameCopy(written);
    files.set(name, readInputFile(resolve(dirname(path), written)));
    return name;
  };
  const { templateFiles } = await inspectReceiversFile(path);
  const templates = templateFiles.map((file) => relative(dirname(path), file));
  const copies = templates.map(copy);
  if (copies.length > 0) {
    files.set(ALIASES_FILE, defineAliases(templates));
    copies.unshift(ALIASES_FILE);
  }
  const fields = Array.from(tree.fields(root, 'the file'), ([key, value]) => {
    if (key === 'templates') return `${quoteYaml(key)}: [${copies.map(quoteYaml).join(', ')}]`;
    return `${quoteYaml(key)}: ${formatEntry(tree, value, meaningOf(key, 'setting'), copy)}`;
  });
  const text = toLines([GENERATED, `{${fields.join(',\n  ')}}`]);
  if (tree.errors.length > 0 || Buffer.byteLength(text) > COPY_BYTES_MAX) {
    const cause = `with its aliases expanded, it exceeds the limit of ${COPY_BYTES_MAX} bytes`;
    throw new Fault('invalid_argument', `cannot copy ${path}: ${cause}; shorten its templates`);
  }
  files.set(RECEIVERS_FILE, text);
  return { files, choosesInhibitions, hints };
}

/** A template may call a file by its name, which its copy does not have. */
function defineAliases(paths: readonly string[]): string {
  const copies = new Map(paths.map((path) => [basename(path), nameCopy(path)]));
  const define = ([name, copy]: [string, string]): string =>
    `{{ define ${JSON.stringify(name)} }}{{ template "${copy}" . }}{{ end }}`;
  return toLines(Array.from(copies, define));
}

/** The digest separates files of equal name in different folders. */
function nameCopy(path: string): string {
  const readable = basename(path).replaceAll(/[^\w.-]/g, '_');
  return `receiver-${hash('sha256', path).slice(0, 8)}-${readable.slice(-64)}`;
}

/** Writes a value in YAML's flow style. @param copy copies a file, and returns the path of the copy. */
function formatEntry(tree: YamlTree, entry: Entry, meaning: Meaning, copy: (path: string) => string): string {
  const { kind } = tree.describe(entry);
  if (kind === 'list') {
    const items = tree.list(entry, 'a list').map((item) => formatEntry(tree, item, meaning, copy));
    return `[${items.join(', ')}]`;
  }
  if (kind === 'mapping') {
    const fields = Array.from(tree.fields(entry, 'a mapping'), ([key, value]) => {
      return `${quoteYaml(key)}: ${formatEntry(tree, value, meaningOf(key, meaning), copy)}`;
    });
    return `{${fields.join(',\n  ')}}`;
  }
  if (entry.node === undefined) return 'null';
  const text = tree.text(entry, 'a value');
  if (meaning === 'path' && text.trim() !== '') return quoteYaml(copy(text.trim()));
  // A number or a boolean in a webhook's body must keep its type.
  return kind === 'other' && /^[\w.+-]+$/.test(text) ? text : quoteYaml(text);
}

function meaningOf(key: string, parent: Meaning): Meaning {
  if (parent === 'free-form' || FREE_FORM_KEYS.has(key)) return 'free-form';
  return key.endsWith('_file') || key === 'files' ? 'path' : 'setting';
}
