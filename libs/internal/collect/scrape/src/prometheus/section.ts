/** Reads one mapping of `prometheus.yml`. Every key gets a finding: an unread key is refused. */
import { dirname, resolve } from 'node:path';
import { findPasteError } from '@ringwatch/kernel/text';
import type { Labels } from '@ringwatch/metrics';
import { parseDuration } from '@ringwatch/promql';
import { parseBoolean, parseCount, YamlTree, type Entry, type Fields } from '@ringwatch/yaml-tree';
import type { Secret } from '../http-client.ts';
import { DURATION_MS } from '../target.ts';

export interface Finding {
  readonly file: string;
  readonly line: number;
  /** A file with a refused setting is not loaded. */
  readonly verdict: 'supported' | 'ignored' | 'refused';
  /** Such as `scrape_configs[0].scheme`. Empty for an error in the YAML. */
  readonly setting: string;
  /** Never contains a secret. */
  readonly message: string;
}

/** The `setting` of the finding about a second YAML document. */
export const SECOND_DOCUMENT = '---';
const LIST_REMEDY =
  'the file is a list, and must be a mapping; put jobs under scrape_configs, ' +
  'and name a target file in file_sd_configs or --scrape-file (RINGWATCH_SCRAPE_FILE)';

export interface ConfigSource {
  readonly file: string;
  /** The variables that settings may refer to. */
  readonly env: NodeJS.ProcessEnv;
}

export class Section {
  readonly #fields: Fields;
  readonly #verdicts = new Map<string, Pick<Finding, 'verdict' | 'message'>>();
  readonly #children: Section[] = [];
  readonly #unsupported = new Set<string>();
  #skipReason: string | undefined;

  /** The owner of `tree` reports its errors, unless it calls {@link findings}. */
  constructor(
    private readonly source: ConfigSource,
    private readonly tree: YamlTree,
    private readonly entry: Entry | undefined,
    private readonly path: string,
  ) {
    this.#fields = tree.fields(entry, path || 'the file');
  }

  static parse(source: ConfigSource, text: string): Section {
    const tree = new YamlTree(text);
    const [root] = tree.roots;
    const cause = findPasteError(text);
    // A no-break space can leave the YAML valid, with another structure.
    if (cause !== undefined && tree.errors.length === 0) tree.fail(cause.line, cause.remedy);
    if (root === undefined || tree.describe(root).kind !== 'list') return new Section(source, tree, root, '');
    tree.fail(root.line, LIST_REMEDY);
    return new Section(source, tree, undefined, '');
  }

  get env(): NodeJS.ProcessEnv {
    return this.source.env;
  }

  get keys(): string[] {
    return [...this.#fields.keys()];
  }

  /** Call it on the root, after all reads. */
  findings(): Finding[] {
    const { file } = this.source;
    const errors = this.tree.errors.map((error): Finding => ({
      ...error,
      file,
      verdict: 'refused',
      setting: '',
    }));
    const unread = this.tree.roots.slice(1, 2).map(({ line }): Finding => ({
      file,
      line,
      verdict: 'ignored',
      setting: SECOND_DOCUMENT,
      message: 'a second YAML document starts here, and is not read; merge or remove it',
    }));
    return [...errors, ...unread, ...this.listVerdicts()].sort((a, b) => a.line - b.line);
  }

  /** Returns whether the key has a value, and marks it as supported. As in Go, '', [] and {} are no value. */
  has(key: string): boolean {
    return !this.tree.isEmpty(this.#read(key));
  }

  /** Like {@link has}, but an empty value counts. */
  isPresent(key: string): boolean {
    return this.#read(key)?.node !== undefined;
  }

  /** The first refusal of a key stays. */
  refuse(key: string, message: string): void {
    if (this.#verdicts.get(key)?.verdict !== 'refused')
      this.#verdicts.set(key, { verdict: 'refused', message });
  }

  /** Applies to the keys that have a value. */
  reject(keys: readonly string[], message: string): void {
    for (const key of keys) if (this.has(key)) this.refuse(key, message);
  }

  /** Like {@link reject}, for a valid setting of Prometheus that ringwatch lacks. */
  rejectUnsupported(keys: readonly string[], message: string): void {
    this.reject(keys, message);
    for (const key of keys) if (this.has(key)) this.#unsupported.add(key);
  }

  /** The findings of {@link rejectUnsupported} in this mapping and its children. */
  listUnsupported(): Finding[] {
    const own = Array.from(this.#unsupported, (key) => this.#findingOf(key));
    return [...own, ...this.#children.flatMap((child) => child.listUnsupported())];
  }

  /** Ignores the whole mapping. Only its unsupported settings get findings. */
  skip(reason: string): void {
    this.#skipReason = reason;
  }

  /** Applies to the keys that have a value. */
  ignore(keys: readonly string[], message: string): void {
    for (const key of keys) if (this.has(key)) this.#verdicts.set(key, { verdict: 'ignored', message });
  }

  text(key: string, fallback = ''): string {
    return this.#fields.has(key) ? this.tree.text(this.#read(key), this.#pathOf(key)) : fallback;
  }

  required(key: string): string {
    const text = this.text(key);
    if (text === '') this.refuse(key, 'a value is required');
    return text;
  }

  texts(key: string): string[] {
    return this.tree.texts(this.#read(key), this.#pathOf(key));
  }

  /** The first choice is the default. */
  choice<T extends string>(key: string, choices: readonly T[]): T {
    const text = this.text(key);
    const choice = choices.find((one) => one.toLowerCase() === text.toLowerCase());
    if (choice === undefined && text !== '') this.#expect(key, `one of ${choices.join(', ')}`);
    return choice ?? (choices[0] as T);
  }

  flag(key: string, fallback = false): boolean {
    const text = this.text(key, String(fallback));
    const isOn = text === '' ? false : parseBoolean(text);
    if (isOn === undefined) this.#expect(key, 'true or false');
    return isOn ?? false;
  }

  /** 0 if the key is absent. */
  count(key: string): number {
    const count = parseCount(this.text(key));
    if (count !== undefined) return count;
    this.#expect(key, 'a whole number');
    return 0;
  }

  /** As in Prometheus, a duration of 0 selects the default. */
  durationMs(key: string, fallback: number): number {
    const text = this.text(key) || '0';
    const ms = text === '0' ? 0 : (parseDuration(text) ?? Number.NaN);
    if (ms >= DURATION_MS.min && ms <= DURATION_MS.max) return ms;
    if (ms !== 0) this.#expect(key, 'a duration from 100ms to 24d, such as 30s');
    return fallback;
  }

  /** Reads `refresh_interval`, and clamps it to the supported range. */
  refreshMs(fallback: number): number {
    const ms = parseDuration(this.text('refresh_interval'));
    if (!ms) return this.durationMs('refresh_interval', fallback);
    return Math.min(Math.max(ms, DURATION_MS.min), DURATION_MS.max);
  }

  /** Relative paths start at the file's folder. */
  paths(key: string): string[] {
    return this.texts(key)
      .filter(Boolean)
      .map((path) => resolve(dirname(this.source.file), path));
  }

  /** Reads `KEY` or `KEY_file`. */
  secret(key: string): Secret | undefined {
    const text = this.text(key);
    const [file] = this.paths(`${key}_file`);
    this.rejectUnsupported([`${key}_ref`], `secret managers are not supported; use ${key}_file`);
    if (text !== '' && file !== undefined) this.refuse(key, `set either ${key} or ${key}_file`);
    return file === undefined ? text || undefined : { file };
  }

  labels(key: string): Labels {
    const section = this.section(key);
    return Object.fromEntries(section.keys.map((name) => [name, section.text(name)]));
  }

  section(key: string): Section {
    return this.#child(this.#read(key), this.#pathOf(key));
  }

  sections(key: string): Section[] {
    const path = this.#pathOf(key);
    return this.tree.list(this.#read(key), path).map((entry, i) => this.#child(entry, `${path}[${i}]`));
  }

  #child(entry: Entry | undefined, path: string): Section {
    const child = new Section(this.source, this.tree, entry, path);
    this.#children.push(child);
    return child;
  }

  #read(key: string): Entry | undefined {
    const entry = this.#fields.get(key);
    if (entry !== undefined && !this.#verdicts.has(key))
      this.#verdicts.set(key, { verdict: 'supported', message: '' });
    return entry;
  }

  #expect(key: string, expected: string): void {
    this.refuse(key, `expected ${expected}, got ${JSON.stringify(this.text(key).slice(0, 60))}`);
  }

  /** A key such as `password:secret`, which lacks a blank, is shown without its value. */
  #pathOf(key: string): string {
    const name = key.replace(/([:=\s]).+/s, '$1…');
    return this.path === '' ? name : `${this.path}.${name}`;
  }

  /** The findings about the keys of this mapping and its children. Call it after all reads. */
  listVerdicts(): Finding[] {
    if (this.#skipReason !== undefined)
      return this.listUnsupported().map((finding) => ({
        ...finding,
        verdict: 'ignored',
        message: `${this.#skipReason}: ${finding.message}`,
      }));
    for (const key of this.keys) {
      const remedy = key.includes('\u00A0')
        ? 'replace the no-break space'
        : 'check its spelling and indentation';
      if (!this.#verdicts.has(key)) this.refuse(key, `unknown setting; ${remedy}`);
    }
    const own = Array.from(this.#verdicts.keys(), (key) => this.#findingOf(key));
    return [...own, ...this.#children.flatMap((child) => child.listVerdicts())];
  }

  #findingOf(key: string): Finding {
    const line = (this.#fields.get(key) ?? this.entry)?.line ?? 1;
    const verdict = this.#verdicts.get(key) as Pick<Finding, 'verdict' | 'message'>;
    return { file: this.source.file, line, setting: this.#pathOf(key), ...verdict };
  }
}
