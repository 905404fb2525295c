/**
 * A JSON object of a request, decoded as Consul does: field names ignore case and underscores, and null means
 * absent. A value of the wrong type is rejected.
 * @throws {Fault} `invalid_argument` from every method.
 */
import { Fault } from '@ringwatch/kernel';
import { decodeText, parseJson } from '@ringwatch/kernel/text';

export class Fields {
  readonly #values: ReadonlyMap<string, unknown>;

  private constructor(values: object) {
    const given = Object.entries(values).filter(([, value]) => value !== null);
    this.#values = new Map(given.map(([name, value]) => [plain(name), value]));
  }

  static of(value: unknown): Fields {
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) return new Fields(value);
    throw refused('expected an object');
  }

  /** Parses a request body. An empty body has no fields. */
  static in(body: Buffer | undefined): Fields {
    return body === undefined || body.length === 0 ? new Fields({}) : Fields.of(parsed(body));
  }

  raw(name: string): unknown {
    return this.#values.get(plain(name));
  }

  /** Returns '' if the field is absent. */
  text(name: string): string {
    const value = this.raw(name) ?? '';
    if (typeof value === 'string') return value;
    throw refused(`${name} must be a string`);
  }

  number(name: string): number | undefined {
    const value = this.raw(name);
    if (value === undefined || (typeof value === 'number' && Number.isSafeInteger(value))) return value;
    throw refused(`${name} must be an integer`);
  }

  texts(name: string): readonly string[] {
    const value = this.raw(name) ?? [];
    if (Array.isArray(value) && value.every((one): one is string => typeof one === 'string')) return value;
    throw refused(`${name} must be a list of strings`);
  }

  textsByName(name: string): Readonly<Record<string, string>> {
    const value = this.raw(name) ?? {};
    const isMap = typeof value === 'object' && !Array.isArray(value);
    if (isMap && Object.values(value).every((one) => typeof one === 'string'))
      return value as Readonly<Record<string, string>>;
    throw refused(`${name} must contain only strings`);
  }

  object(name: string): Fields | undefined {
    const value = this.raw(name);
    return value === undefined ? undefined : Fields.of(value);
  }

  objects(name: string): readonly Fields[] {
    const value = this.raw(name) ?? [];
    if (Array.isArray(value)) return value.map(Fields.of);
    throw refused(`${name} must be a list`);
  }
}

/**
 * Parses a body as JSON.
 * @throws {Fault} `invalid_argument`.
 */
export function parsed(body: Buffer): unknown {
  const options = { source: 'Request decode failed: the body' };
  return parseJson(decodeText(body, options), options);
}

function plain(name: string): string {
  return name.replaceAll('_', '').toLowerCase();
}

function refused(why: string): Fault {
  return new Fault('invalid_argument', `Request decode failed: ${why}`);
}
