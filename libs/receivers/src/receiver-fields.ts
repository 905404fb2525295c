/** Reads the fields of one receiver. Errors go to the YAML tree, and quote no field that may be a secret. */
import { resolve } from 'node:path';
import { LabelFilter } from '@ringwatch/alerting/internal';
import { toFault } from '@ringwatch/kernel';
import { parseDuration } from '@ringwatch/promql';
import type { Entry, Fields, YamlTree } from '@ringwatch/yaml-tree';

export class ReceiverFields {
  readonly #fields: Fields;
  readonly #known = new Set<string>();

  /** @param folder the base of relative paths. */
  constructor(
    private readonly tree: YamlTree,
    private readonly entry: Entry,
    private readonly folder: string,
  ) {
    this.#fields = tree.fields(entry, 'a receiver');
  }

  fail(name: string, message: string): void {
    this.tree.fail((this.#fields.get(name) ?? this.entry).line, message);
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

  choice<T extends string>(name: string, choices: readonly T[]): T | undefined {
    const text = this.has(name) ? this.text(name).toLowerCase() : '';
    const choice = choices.find((one) => one === text);
    if (choice === undefined) this.fail(name, `${name} must be one of ${choices.join(', ')}`);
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
    const text = this.texts(name).join(', ');
    try {
      return new LabelFilter(text);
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
    const readSecret = (): Promise<string> => read(resolve(this.folder, path), name);
    if (path.includes('://')) this.fail(name, `${name} must be the path of a file that contains the secret`);
    else if (path !== '') await readSecret().catch((error: Error) => this.fail(name, error.message));
    return readSecret;
  }

  /** Call it after all fields have been read. */
  refuseUnknown(): void {
    for (const name of this.#fields.keys()) {
      if (this.#known.has(name)) continue;
      const remedy = this.#known.has(`${name}_file`)
        ? `put the secret in a file, and set ${name}_file`
        : `the fields are ${[...this.#known].join(', ')}`;
      this.fail(name, `unknown field "${/^\w*/.exec(name)?.[0]}"; ${remedy}`);
    }
  }
}
