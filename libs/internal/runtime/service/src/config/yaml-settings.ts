/**
 * Parses the YAML of a configuration file. This module is imported on demand, so that a process without a
 * file never loads the YAML library. No message quotes the file, because any part of it may be a secret.
 */
import { findPasteError } from '@ringwatch/kernel/text';
import { isAlias, isMap, isScalar, isSeq, LineCounter, parseAllDocuments } from 'yaml';
import type { Document, ErrorCode, Node, Pair } from 'yaml';

/** Scalars stay text, so that `007` or `1.10` reaches a text field unchanged. */
export type SettingValue =
  | { readonly kind: 'null' }
  | { readonly kind: 'empty' }
  | { readonly kind: 'scalar' | 'list' | 'mapping'; readonly texts: readonly string[] }
  | { readonly kind: 'invalid'; readonly reason: string };

export interface Setting {
  readonly key: string;
  readonly line: number;
  readonly value: SettingValue;
}

export interface YamlSettings {
  readonly settings: readonly Setting[];
  readonly errors: readonly { readonly line: number; readonly message: string }[];
}

const KEY_VALUE = 'write one "key: value" per line, with an ordinary space after the colon';
const QUOTE = 'put the value in single quotes';
const SYNTAX_REMEDIES: Partial<Record<ErrorCode, string>> = {
  TAB_AS_INDENT: 'indent with spaces, not tabs',
  BAD_INDENT: 'check the indentation, and close every bracket',
  BAD_DQ_ESCAPE: `invalid escape sequence; ${QUOTE}`,
  BAD_SCALAR_START: `the value starts with a reserved character; ${QUOTE}`,
  BLOCK_AS_IMPLICIT_KEY: `check the indentation; if the value contains ": ", ${QUOTE}`,
  MISSING_CHAR: `close every quote and bracket, and ${KEY_VALUE}`,
};

class InvalidValue extends Error {}

export function parseYamlSettings(text: string): YamlSettings {
  const lines = new LineCounter();
  const source = text.replaceAll(/\r\n?/g, '\n');
  const documents = parseAllDocuments(source, { lineCounter: lines, prettyErrors: false, uniqueKeys: false });
  const lineAt = (offset = 0): number => Math.max(lines.linePos(offset).line, 1);
  const failure = (offset: number | undefined, message: string): YamlSettings => ({
    settings: [],
    errors: [{ line: lineAt(offset), message }],
  });
  if (source.includes('\0'))
    return failure(source.indexOf('\0'), 'invalid YAML: found a NUL character; save the file as UTF-8');
  // Later syntax errors are usually consequences of the first.
  const [error] = documents.flatMap(({ errors }) => errors);
  const cause = error && findPasteError(source);
  if (cause !== undefined)
    return { settings: [], errors: [{ line: cause.line, message: `invalid YAML: ${cause.remedy}` }] };
  if (error !== undefined)
    return failure(error.pos[0], `invalid YAML: ${SYNTAX_REMEDIES[error.code] ?? KEY_VALUE}`);
  const [document, second] = documents.filter(({ contents }) => !isNull(contents));
  if (document === undefined) return { settings: [], errors: [] };
  if (second !== undefined)
    return failure(second.contents?.range[0], 'a second YAML document starts here; merge the documents');
  const { contents } = document;
  if (!isMap(contents)) return failure(contents?.range[0], `expected a mapping: ${KEY_VALUE}`);
  const reader = new ValueReader(document, source);
  const settings = contents.items.map(({ key, value }) => ({
    key: isScalar(key) ? (key.source ?? '') : '',
    line: lineAt((key as Node | null)?.range?.[0]),
    value: reader.read(value),
  }));
  return { settings, errors: [] };
}

function isNull(node: unknown): boolean {
  return node === null || (isScalar(node) && node.value === null);
}

/** The library resolves each alias by walking the document. */
const ALIASES_MAX = 100;

class ValueReader {
  readonly #document: Document;
  readonly #source: string;
  #aliases = 0;

  constructor(document: Document, source: string) {
    this.#document = document;
    this.#source = source;
  }

  read(value: unknown): SettingValue {
    try {
      const node = this.#resolve(value);
      if (isNull(node)) return { kind: isScalar(node) && node.source !== '' ? 'null' : 'empty' };
      if (isSeq(node)) return { kind: 'list', texts: node.items.map((item) => this.#text(item)) };
      if (isMap(node)) return { kind: 'mapping', texts: node.items.map((pair) => this.#pair(pair)) };
      return { kind: 'scalar', texts: [this.#text(node)] };
    } catch (error) {
      if (error instanceof InvalidValue) return { kind: 'invalid', reason: error.message };
      throw error;
    }
  }

  #pair({ key, value }: Pair): string {
    return `${this.#text(key)}=${this.#text(value)}`;
  }

  #text(value: unknown): string {
    const node = this.#resolve(value);
    if (isNull(node)) throw new InvalidValue('an item has no value; add one or remove the item');
    if (!isScalar(node)) throw new InvalidValue('an item must be a single value, not a list or a mapping');
    const text = node.source ?? '';
    if (node.type !== 'PLAIN') return node.type?.startsWith('BLOCK') === true ? text.trimEnd() : text;
    // YAML would append an indented line to the value without any error.
    if (this.#source.slice(node.range?.[0], node.range?.[1]).includes('\n'))
      throw new InvalidValue('the value continues on the next line; check the indentation');
    if (/^[\u2018-\u201f]/.test(text))
      throw new InvalidValue('the value starts with a typographic quote; use straight quotes');
    return text;
  }

  #resolve(value: unknown): unknown {
    if (isAlias(value) && ++this.#aliases > ALIASES_MAX)
      throw new InvalidValue(`the file exceeds the limit of ${ALIASES_MAX} aliases; write the value itself`);
    const node = isAlias(value) ? value.resolve(this.#document) : (value as Node | null);
    if (node === undefined) throw new InvalidValue(`"*" starts an alias, which has no anchor; ${QUOTE}`);
    if (node?.tag !== undefined && node.tag !== 'tag:yaml.org,2002:str')
      throw new InvalidValue(`"!" starts a YAML tag, which is not supported; ${QUOTE}`);
    return node;
  }
}
