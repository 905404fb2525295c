/**
 * A node of a Grafana file that records what the converter did with it.
 *
 * 1. A reader marks an option as converted only if it understands the value.
 * 2. `collectOmissions` reports each option that has no mark and is not in `ignored-options.ts`. An option or
 *    a value that the converter does not know is therefore reported.
 */
import { integer, lookUp, number, text } from './json.ts';

/** `inactive` means that another option turns this one off, so it has no effect in Grafana either. */
export type Outcome = 'converted' | 'inactive' | 'listed' | 'reported';

export class Option {
  /** Applies to all options inside this one. */
  outcome: Outcome | undefined;
  /** The notes that `collectOmissions` has yet to return. */
  messages: string[] = [];
  /** The option's part of a path. An item of a list has none. */
  name: string;
  /** Reading the value directly leaves no mark. */
  readonly value: unknown;
  #children: Map<string, Option> | undefined;

  constructor(value: unknown, name = '') {
    this.value = value;
    this.name = name;
  }

  /** False for null, and for an empty text, list or object. */
  get isSet(): boolean {
    return typeof this.value === 'object' ? this.children.size > 0 : (this.value ?? '') !== '';
  }

  get children(): ReadonlyMap<string, Option> {
    this.#children ??= createChildren(this.value);
    return this.#children;
  }

  /** Follows a path such as `options.legend`. Of several paths, the first that is set counts. */
  at(path: string, ...alternatives: string[]): Option {
    const found = [path, ...alternatives].map((each) => each.split('.').reduce<Option>(childOf, this));
    const chosen = found.reduce((first, next) => (first.isSet ? first : next));
    for (const other of found) if (other !== chosen) other.deactivate();
    return chosen;
  }

  items(): Option[] {
    return Array.isArray(this.value) ? [...this.children.values()] : [];
  }

  members(): Option[] {
    return Array.isArray(this.value) ? [] : [...this.children.values()];
  }

  /** @param parse returns undefined for a value that it does not understand. */
  read<T>(parse: (value: unknown) => T | undefined): T | undefined {
    const parsed = parse(this.value);
    if (parsed !== undefined) this.outcome ??= 'converted';
    return parsed;
  }

  text(): string | undefined {
    return this.read(text);
  }

  /** Reads a list of texts, or a single text. */
  texts(): string[] {
    return (Array.isArray(this.value) ? this.items() : [this]).flatMap((item) => item.text() ?? []);
  }

  number(): number | undefined {
    return this.read(number);
  }

  integer(min: number, max: number): number | undefined {
    const limited = integer(this.number(), min, max);
    if (limited !== this.number()) this.report(`${this.name} is changed from ${this.number()} to ${limited}`);
    return limited;
  }

  /** Grafana tests most switches for truth, and generators write `"true"`, `1` and `{}`. */
  boolean(): boolean | undefined {
    const isSwitch = (this.value ?? '') !== '' && this.children.size === 0;
    return this.read((value) => (isSwitch ? Boolean(value) : undefined));
  }

  /** A document omits a flag that is off. */
  flag(): true | undefined {
    return this.boolean() || undefined;
  }

  /** Looks the value up. A null in the table stands for a value that needs no field in the document. */
  choice<const T>(table: Readonly<Record<string, T>>): NonNullable<T> | undefined {
    const key = typeof this.value === 'boolean' ? String(this.value) : text(this.value);
    return this.read(() => lookUp(table, key)) ?? undefined;
  }

  /** Returns the whole value. The caller must put it into another tree, whose omissions are collected. */
  move(): unknown {
    return this.read((value) => value);
  }

  /** Marks the options at `paths`, or else this one, as having no effect in Grafana. */
  deactivate(...paths: string[]): void {
    const options = paths.length === 0 ? [this] : paths.map((path) => this.at(path));
    for (const option of options) {
      option.outcome = 'inactive';
      option.messages = [];
    }
  }

  /** Adds a note, which also stands for all options inside this one. */
  report(message: string): void {
    this.outcome = 'reported';
    this.messages.push(message);
  }
}

function childOf(parent: Option, key: string): Option {
  return parent.children.get(key) ?? new Option(undefined, key);
}

function createChildren(value: unknown): Map<string, Option> {
  const entries = typeof value === 'object' ? Object.entries(value ?? {}) : [];
  return new Map(entries.map(([key, child]) => [key, new Option(child, Array.isArray(value) ? '' : key)]));
}
