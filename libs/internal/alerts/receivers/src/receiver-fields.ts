/** Reads one mapping of the receivers file. Errors go to the YAML tree, and quote no possible secret. */
import { dirname, resolve } from 'node:path';
import type { LabelFilter } from '@ringwatch/alerting';
import { toFault } from '@ringwatch/kernel';
import { parseDuration } from '@ringwatch/promql';
import { Section, type ConfigSource } from '@ringwatch/scrape/prometheus';
import { parseBoolean, type Entry, type Fields, type YamlTree } from '@ringwatch/yaml-tree';
import type { NamedTemplate } from './message-templates.ts';
import { hasMatchers, readMatchers } from './read-matchers.ts';
import type { TemplateReader } from './template-reader.ts';
import type { BodyTemplate } from './webhook.ts';

export interface ReceiversSource extends ConfigSource {
  readonly templates: TemplateReader;
}

const BODY_DEPTH_MAX = 16;
const HTTP_FIELDS = ['proxy_url', 'no_proxy', 'authorization', 'basic_auth', 'tls_config'];
const NO_TIME_INTERVALS =
  'time intervals are not supported; schedule a silence with "ringwatch silence add --start", ' +
  'or notify through an Alertmanager';
/** Alertmanager's fields that the file lacks. */
const ALERTMANAGER_REMEDIES = new Map([
  ['mute_time_intervals', NO_TIME_INTERVALS],
  ['active_time_intervals', NO_TIME_INTERVALS],
  ['time_intervals', NO_TIME_INTERVALS],
  ['continue', 'remove it, because every receiver gets each alert that its matchers select'],
  ['routes', 'routing trees are not supported; give each receiver its matchers'],
  ['global', 'set these fields on each receiver, and put http_config at the top level'],
]);

export class ReceiverFields {
  readonly #fields: Fields;
  readonly #known = new Set<string>();

  /**
   * @param source the folder of its file is the base of relative paths.
   * @param subject names the mapping in errors.
   */
  constructor(
    private readonly tree: YamlTree,
    private readonly entry: Entry,
    private readonly source: ReceiversSource,
    subject: string,
  ) {
    this.#fields = tree.fields(entry, subject);
  }

  fail(name: string, message: string): void {
    this.tree.fail(this.lineOf(name), message);
  }

  lineOf(name: string): number {
    return (this.#fields.get(name) ?? this.entry).line;
  }

  has(name: string): boolean {
    this.#known.add(name);
    return this.#fields.has(name);
  }

  /** A required field. Returns '' after an error. */
  text(name: string): string {
    const errors = this.tree.errors.length;
    const text = this.has(name) ? this.tree.text(this.#fields.get(name), name).trim() : '';
    if (text === '' && this.tree.errors.length === errors) this.fail(name, `${name} needs a value`);
    return text;
  }

  /** A required field with one text or a list. */
  texts(name: string): string[] {
    const texts = this.has(name) ? this.tree.texts(this.#fields.get(name), name) : [];
    if (texts.length === 0) this.fail(name, `${name} needs a value`);
    return texts.map((text) => text.trim());
  }

  optionalText(name: string): string | undefined {
    return this.has(name) ? this.text(name) : undefined;
  }

  /** A list of texts that may be empty. */
  optionalTexts(name: string): string[] | undefined {
    return this.has(name)
      ? this.tree.texts(this.#fields.get(name), name).map((text) => text.trim())
      : undefined;
  }

  flag(name: string, fallback: boolean): boolean {
    const isOn = this.has(name) ? parseBoolean(this.text(name)) : fallback;
    if (isOn === undefined) this.fail(name, `${name} must be one of true, false`);
    return isOn ?? false;
  }

  count(
    name: string,
    limits: { readonly usual: number; readonly min: number; readonly max: number },
  ): number {
    const count = this.has(name) ? Number(this.text(name)) : limits.usual;
    if (!Number.isInteger(count) || count < limits.min || count > limits.max)
      this.fail(name, `${name} must be a whole number from ${limits.min} to ${limits.max}`);
    return count;
  }

  /** The mappings of a list. @param subject names each of them in errors. */
  mappings(name: string, subject: string, countMax: number): ReceiverFields[] {
    const entries = this.has(name) ? this.tree.list(this.#fields.get(name), name) : [];
    if (entries.length > countMax)
      this.fail(name, `${name} has ${entries.length} items, and the limit is ${countMax}`);
    return entries
      .slice(0, countMax)
      .map((entry) => new ReceiverFields(this.tree, entry, this.source, subject));
  }

  mapping(name: string): ReceiverFields | undefined {
    if (!this.has(name)) return undefined;
    return new ReceiverFields(this.tree, this.#fields.get(name) as Entry, this.source, name);
  }

  /** A mapping of names to texts. */
  pairs(name: string): [string, string][] {
    const fields = this.has(name) ? this.tree.fields(this.#fields.get(name), name) : [];
    return Array.from(fields, ([key, entry]) => [key, this.tree.text(entry, `${name}.${key}`)]);
  }

  /** Reads a mapping in the syntax of `prometheus.yml`. Returns undefined if it is absent. */
  section<T>(name: string, read: (section: Section) => T): T | undefined {
    if (!this.has(name)) return undefined;
    const section = new Section(this.source, this.tree, this.#fields.get(name), name);
    const value = read(section);
    for (const { verdict, line, setting, message } of section.listVerdicts())
      if (verdict === 'refused') this.tree.fail(line, `${setting}: ${message}`);
    return value;
  }

  /** @param defaultName the template of an absent field, if a template file has redefined it. */
  template(name: string, defaultName = ''): NamedTemplate | undefined {
    if (this.has(name)) return this.source.templates.compile(this.#fields.get(name) as Entry, name);
    return this.isRedefined(defaultName) ? this.callTemplate(name, defaultName) : undefined;
  }

  /** Returns a template for an absent field. */
  callTemplate(name: string, templateName: string): NamedTemplate | undefined {
    return this.source.templates.compile(this.entry, name, `{{ template "${templateName}" . }}`);
  }

  /** Returns undefined if the field's text is no valid template. */
  lenientTemplate(name: string, text: string): NamedTemplate | undefined {
    return this.source.templates.compileLeniently(this.#fields.get(name) as Entry, name, text);
  }

  isRedefined(templateName: string): boolean {
    return this.source.templates.library.isRedefined(templateName);
  }

  body(name: string): BodyTemplate | undefined {
    if (!this.has(name)) return undefined;
    const body = this.#readBody(this.#fields.get(name) as Entry, name, 0);
    if (body.kind !== 'mapping' && body.kind !== 'list')
      this.fail(name, `${name} must be a mapping whose values are templates, such as {text: "{{ .Title }}"}`);
    return body;
  }

  choice<T extends string>(name: string, choices: readonly T[], remedy = ''): T | undefined {
    const text = this.has(name) ? this.text(name).toLowerCase() : '';
    const choice = choices.find((one) => one === text);
    if (choice === undefined)
      this.fail(name, `${name} must be one of ${choices.join(', ')}${remedy && `; ${remedy}`}`);
    return choice;
  }

  durationMs(
    name: string,
    limits: { readonly usual: string; readonly min: string; readonly max: string },
  ): number {
    const msOf = (text: string): number => parseDuration(text) ?? Number.NaN;
    const durationMs = msOf(this.has(name) ? this.text(name) : limits.usual);
    if (!(durationMs >= msOf(limits.min) && durationMs <= msOf(limits.max)))
      this.fail(
        name,
        `${name} must be a duration from ${limits.min} to ${limits.max}, such as ${limits.usual}`,
      );
    return durationMs;
  }

  filter(name: string): LabelFilter | undefined {
    if (!this.has(name)) return undefined;
    const errors = this.tree.errors.length;
    const entry = this.#fields.get(name) as Entry;
    // As in Alertmanager, a list without matchers matches every alert.
    const isList = this.tree.describe(entry).kind === 'list';
    const texts = isList ? (this.optionalTexts(name) ?? []).filter(hasMatchers) : this.texts(name);
    if (texts.length === 0) return undefined;
    try {
      return readMatchers(texts);
    } catch (error) {
      if (this.tree.errors.length === errors) this.fail(name, toFault(error).detail);
      return undefined;
    }
  }

  /** Checks a secret's file, and returns a function that reads it again, so that it can be rotated. */
  async secret(
    name: string,
    read: (path: string, source: string) => Promise<string>,
  ): Promise<() => Promise<string>> {
    const path = this.text(name);
    const readSecret = (): Promise<string> => read(resolve(dirname(this.source.file), path), name);
    if (path.includes('://')) this.fail(name, `${name} must be the path of a file that contains the secret`);
    else if (path !== '')
      await readSecret().catch(({ message, cause }: Error) => {
        const isMissing = (cause as NodeJS.ErrnoException | undefined)?.code === 'ENOENT';
        this.fail(
          name,
          isMissing ? `${message}; paths are relative to ${dirname(this.source.file)}` : message,
        );
      });
    return readSecret;
  }

  /** Call it after all fields have been read. */
  refuseUnknown(): void {
    for (const name of this.#fields.keys()) {
      if (this.#known.has(name)) continue;
      this.fail(name, `unknown field "${/^\w*/.exec(name)?.[0]}"; ${this.#remedyOf(name)}`);
    }
  }

  #remedyOf(unknown: string): string {
    if (unknown === 'api_url' || unknown === 'api_url_file') return 'name a file with the URL in url_file';
    if (this.#known.has(`${unknown}_file`)) return `put the secret in a file, and set ${unknown}_file`;
    if (this.#known.has('http_config') && HTTP_FIELDS.includes(unknown)) return 'put it under http_config';
    return ALERTMANAGER_REMEDIES.get(unknown) ?? `the fields are ${[...this.#known].join(', ')}`;
  }

  #readBody(entry: Entry, path: string, depth: number): BodyTemplate {
    const { tree } = this;
    const { kind, value } = tree.describe(entry);
    if (depth > BODY_DEPTH_MAX)
      tree.fail(entry.line, `the body is nested deeper than ${BODY_DEPTH_MAX} levels`);
    if (depth > BODY_DEPTH_MAX || kind === 'other') return { kind: 'constant', value };
    if (kind === 'list')
      return {
        kind,
        items: tree.list(entry, path).map((item, i) => this.#readBody(item, `${path}[${i}]`, depth + 1)),
      };
    if (kind === 'text') {
      const template = this.source.templates.compile(entry, path);
      return template === undefined ? { kind: 'constant', value } : { kind, template };
    }
    const fields = [...tree.fields(entry, path)];
    // YAML reads `{{ .Title }}` without quotes as a mapping whose key is a mapping.
    if (fields.some(([name]) => name === '')) tree.fail(entry.line, `${path}: put the template in quotes`);
    return {
      kind,
      fields: fields.map(([name, field]) => [name, this.#readBody(field, `${path}.${name}`, depth + 1)]),
    };
  }
}
