/** Reads YAML as Prometheus does: every scalar is text, and aliases and merge keys are resolved. */
import { findPasteError } from '@ringwatch/kernel/text';
import { isAlias, isMap, isScalar, isSeq, LineCounter, visit, type Document, type Node } from 'yaml';
import { parseDocuments, type LineError } from './parse-yaml.ts';

/** A value, with the line of its key or list item. `node` is undefined for null. */
export interface Entry {
  readonly line: number;
  readonly node: Node | undefined;
}

export type Fields = ReadonlyMap<string, Entry>;

/** Bounds the work for aliases, with which a small file can describe a huge tree. */
const ENTRIES_MAX = 250_000;
const MERGE_DEPTH_MAX = 16;

/** Each accessor records a value of the wrong type in `errors`, and returns an empty value for it. */
export class YamlTree {
  readonly errors: LineError[];
  /** The documents that are not empty. There is none after a syntax error. */
  readonly roots: Entry[] = [];
  readonly #lines = new LineCounter();
  readonly #targets = new Map<Node, Node | undefined>();
  #entriesLeft = ENTRIES_MAX;

  constructor(text: string) {
    // The library's check for duplicate keys takes quadratic time.
    const { documents, errors } = parseDocuments(text, { lineCounter: this.#lines, uniqueKeys: false });
    this.errors = errors;
    for (const document of documents) this.#addDocument(document);
  }

  #addDocument(document: Document): void {
    const anchors = new Map<string, Node>();
    visit(document, {
      Node: (_, node) => {
        if (!isAlias(node)) {
          if (node.anchor !== undefined) anchors.set(node.anchor, node);
          return undefined;
        }
        this.#targets.set(node, anchors.get(node.source));
        if (!anchors.has(node.source)) this.fail(this.#lineOf(node), `alias *${node.source} has no anchor`);
      },
    });
    const root = this.#entry(document.contents, document.contents);
    if (root.node !== undefined) this.roots.push(root);
  }

  /** Beyond the limit of values, every mapping and list reads as empty, so further errors would be false. */
  fail(line: number, message: string): void {
    if (this.#entriesLeft >= 0) this.errors.push({ line, message });
  }

  /** Whether the value is absent, null, '', [] or {}. */
  isEmpty(entry: Entry | undefined): boolean {
    const node = entry?.node;
    if (isMap(node) || isSeq(node)) return node.items.length === 0;
    return node === undefined || (isScalar(node) && node.source === '');
  }

  text(entry: Entry | undefined, name: string): string {
    if (entry?.node === undefined) return '';
    if (isScalar(entry.node)) return entry.node.source ?? '';
    const remedy = isMap(entry.node) && entry.node.flow ? '; put a value that starts with "{" in quotes' : '';
    this.fail(entry.line, `${name} must be text${remedy}`);
    return '';
  }

  /** Tells how a value would appear in JSON. A number or a boolean has its `value`. */
  describe({ node }: Entry): {
    readonly kind: 'mapping' | 'list' | 'text' | 'other';
    readonly value?: unknown;
  } {
    if (isMap(node)) return { kind: 'mapping' };
    if (isSeq(node)) return { kind: 'list' };
    const value: unknown = isScalar(node) ? node.value : null;
    return typeof value === 'string' ? { kind: 'text' } : { kind: 'other', value };
  }

  /** Reads a list of texts, or a single text. */
  texts(entry: Entry | undefined, name: string): string[] {
    if (entry?.node === undefined) return [];
    const items = isSeq(entry.node) ? this.list(entry, name) : [entry];
    return items.map((item) => this.text(item, name));
  }

  /** The line in the file of a line of a scalar's text. Only literal blocks keep their lines. */
  lineWithin({ line, node }: Entry, textLine: number): number {
    return isScalar(node) && node.type === 'BLOCK_LITERAL' ? this.#lineOf(node) + textLine : line;
  }

  list(entry: Entry | undefined, name: string): Entry[] {
    if (entry?.node === undefined) return [];
    if (isSeq(entry.node))
      return this.#counted(entry, entry.node.items).map((item) => this.#entry(item, item));
    this.fail(entry.line, `${name} must be a list`);
    return [];
  }

  fields(entry: Entry | undefined, name: string, depth = 0): Fields {
    const own = new Map<string, Entry>();
    const merged = new Map<string, Entry>();
    if (entry?.node === undefined) return own;
    if (!isMap(entry.node)) {
      const cause = isScalar(entry.node) ? findPasteError(String(entry.node.value)) : undefined;
      this.fail(
        entry.line,
        `${name} must be a mapping of names to values${cause ? `; ${cause.remedy}` : ''}`,
      );
    }
    for (const pair of isMap(entry.node) ? this.#counted(entry, entry.node.items) : []) {
      const key = this.text(this.#entry(pair.key, pair.key), `a key of ${name}`);
      const value = this.#entry(pair.key, pair.value);
      if (own.has(key)) this.fail(value.line, `${name} has the key "${key}" twice`);
      else if (key !== '<<') own.set(key, value);
      else if (depth === MERGE_DEPTH_MAX) this.fail(value.line, `merge keys are nested deeper than ${depth}`);
      else {
        for (const source of isSeq(value.node) ? this.list(value, '<<').reverse() : [value])
          for (const field of this.fields(source, '<<', depth + 1)) merged.set(...field);
      }
    }
    return new Map([...merged, ...own]);
  }

  #counted<T>({ line }: Entry, items: readonly T[]): readonly T[] {
    if (items.length > this.#entriesLeft)
      this.fail(line, `the file exceeds the limit of ${ENTRIES_MAX} values; split it`);
    this.#entriesLeft -= items.length;
    return this.#entriesLeft >= 0 ? items : [];
  }

  #lineOf(node: unknown): number {
    return Math.max(this.#lines.linePos((node as Node | null | undefined)?.range?.[0] ?? 0).line, 1);
  }

  #entry(at: unknown, value: unknown): Entry {
    const node = isAlias(value) ? this.#targets.get(value) : (value as Node | null | undefined);
    const isNull = node === null || (isScalar(node) && node.value === null);
    return { line: this.#lineOf(at), node: isNull ? undefined : node };
  }
}
