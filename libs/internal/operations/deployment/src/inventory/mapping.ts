/** Reads one mapping of the inventory. Errors go to the YAML tree, so that one run reports all of them. */
import { resolve } from 'node:path';
import { toFault } from '@ringwatch/kernel';
import type { Entry, Fields, YamlTree } from '@ringwatch/yaml-tree';
import { readInputFile } from './input-file.ts';
import type { ValueFormat } from './value-formats.ts';

const SHOWN_CHARS_MAX = 64;

/** Quotes a value for an error, without the login of a URL. */
export function show(text: string): string {
  const start = text.replace(/^(\w+:\/\/).*@/s, '$1…@').slice(0, SHOWN_CHARS_MAX);
  return JSON.stringify(text.length > SHOWN_CHARS_MAX ? `${start}…` : start);
}

export class Mapping {
  readonly fields: Fields;

  /**
   * @param path names the mapping in errors, such as `machines.m1`. It is empty for the root.
   * @param folder the base of relative paths.
   */
  constructor(
    readonly tree: YamlTree,
    private readonly entry: Entry,
    private readonly path: string,
    readonly folder: string,
  ) {
    this.fields = tree.fields(entry, path || 'the inventory');
  }

  pathOf(key: string): string {
    const shown = /^[\w.-]{1,64}$/.test(key) ? key : show(key);
    return this.path === '' ? shown : `${this.path}.${shown}`;
  }

  fail(key: string, message: string): void {
    this.tree.fail((this.fields.get(key) ?? this.entry).line, `${this.pathOf(key)}: ${message}`);
  }

  allowOnly(keys: readonly string[]): void {
    for (const key of this.fields.keys())
      if (!keys.includes(key)) this.fail(key, `unknown key; expected one of ${keys.join(', ')}`);
  }

  /** Returns undefined if the key is absent. */
  child(key: string): Mapping | undefined {
    const entry = this.fields.get(key);
    return entry && new Mapping(this.tree, entry, this.pathOf(key), this.folder);
  }

  /** Returns undefined if the key is absent or invalid. An empty value is invalid. */
  optional(key: string, format?: ValueFormat): string | undefined {
    if (!this.fields.has(key)) return undefined;
    const errorCount = this.tree.errors.length;
    const text = this.tree.text(this.fields.get(key), this.pathOf(key));
    if (this.tree.errors.length > errorCount) return undefined;
    if (text !== '') return this.check(key, text, format) ? text : undefined;
    this.fail(key, `the value is empty; set ${format?.expected ?? 'a value, or remove the key'}`);
    return undefined;
  }

  /** Returns '' after an error. */
  required(key: string, format: ValueFormat): string {
    if (!this.fields.has(key)) this.fail(key, `the key is missing; set it to ${format.expected}`);
    return this.optional(key, format) ?? '';
  }

  /** Reads a list, or a single value. Returns the valid items. */
  list(key: string, format: ValueFormat, countMax: number): string[] {
    const texts = this.tree.texts(this.fields.get(key), this.pathOf(key));
    if (texts.length <= countMax) return texts.filter((text) => this.check(key, text, format));
    this.fail(key, `the list has ${texts.length} items, and the limit is ${countMax}`);
    return [];
  }

  /** Reads the file that the key names, if any. */
  file(key: string): Buffer | undefined {
    const path = this.optional(key);
    try {
      return path === undefined ? undefined : readInputFile(resolve(this.folder, path));
    } catch (error) {
      this.fail(key, `${toFault(error).detail}; paths are relative to the inventory`);
      return undefined;
    }
  }

  check(key: string, text: string, format: ValueFormat | undefined): boolean {
    if (format === undefined || format.accepts(text)) return true;
    this.fail(key, `invalid value ${show(text)}; expected ${format.expected}`);
    return false;
  }
}
