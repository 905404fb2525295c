/**
 * An object in a request, read as Consul reads it: names in any case, with underscores or not, and null as if
 * it were not there. A value of another type is refused. @throws {Fault} `invalid_argument` from every
 * method.
 */
import { Fault } from '@ringwatch/kernel';
import { decodeText, parseJson } from '@ringwatch/kernel/internal/text';

export class Fields {
  readonly #values: ReadonlyMap<string, unknown>;

  private constructor(values: object) {
    const given = Object.entries(values).filter(([, value]) => value !== null);
    this.#values = new Map(given.map(([name, value]) => [plain(name), value]));
  }

  static of(value: unknown): Fields {
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) return new Fields(value);
    throw refused('an object is missing');
  }

  /** Of a body; without one there are no fields. */
  static in(body: Buffer | undefined): Fields {
    return body === undefined || body.length === 0 ? new Fields({}) : Fields.of(parsed(body));
  }

  raw(name: string): unknown {
    return this.#values.get(plain(name));
  }

  /** '' when it is not there. */
  text(name: string): string {
    const value = this.raw(name) ?? '';
    if (typeof value === 'string') return value;
    throw refused(`${name} is no text`);
  }

  number(name: string): number | undefined {
    const value = this.raw(name);
    if (value === undefined || (typeof value === 'number' && Number.isSafeInteger(value))) return value;
    throw refused(`${name} is no number`);
  }

  texts(name: string): readonly string[] {
    const value = this.raw(name) ?? [];
    if (Array.isArray(value) && value.every((one): one is string => typeof one === 'string')) return value;
    throw refused(`${name} is no list of texts`);
  }

  textsByName(name: string): Readonly<Record<string, string>> {
    const value = this.raw(name) ?? {};
    const isMap = typeof value === 'object' && !Array.isArray(value);
    if (isMap && Object.values(value).every((one) => typeof one === 'string'))
      return value as Readonly<Record<string, string>>;
    throw refused(`${name} has something else than texts`);
  }

  object(name: string): Fields | undefined {
    const value = this.raw(name);
    return value === undefined ? undefined : Fields.of(value);
  }

  objects(name: string): readonly Fields[] {
    const value = this.raw(name) ?? [];
    if (Array.isArray(value)) return value.map(Fields.of);
    throw refused(`${name} is no list`);
  }
}

/** The JSON of a body. @throws {Fault} `invalid_argument`. */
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
