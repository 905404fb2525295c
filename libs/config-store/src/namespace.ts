/**
 * A namespace is a set of families under one key prefix, with its own epoch, history and read mode. The
 * writer, the relay and the reader each work on one namespace, and take all that they know of a family from
 * its definition. ringwatch's configuration is the namespace of ringwatch-namespace.ts.
 *
 * Tested by namespace.spec.ts.
 */
import type { KvStore } from '@ringwatch/consul-client';
import { Fault } from '@ringwatch/kernel';
import { canonicalJson } from './canonical-json.ts';
import { formatIssuePath, type FamilyOf, type FamilySchemas, type SchemaIssue } from './family-schema.ts';
import { layoutOf, type Layout } from './layout.ts';

/** The maximum size of a document as canonical JSON. */
export const DOCUMENT_BYTES_MAX = 64 * 1024;
/** The maximum number of documents in a family, including those deleted within the last 24 h. */
export const DOCUMENTS_MAX = 1_000;
/** The pattern of a document's key. */
export const DOCUMENT_KEY = /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/;

const LISTED_ISSUES_MAX = 10;

/**
 * How a family is stored. Only ringwatch has families that are not `plain`.
 *
 * - `plain`: shares one watch with the epoch, and is copied to Redis.
 * - `access`: shares that watch, keeps its revocations, and is not copied.
 * - `query`: is large, has a head that names its changes, and is copied.
 * - `dashboards`: has its own watch and a byte quota, and is not copied.
 */
export type FamilyKind = 'plain' | 'access' | 'query' | 'dashboards';

export interface FamilyDefinition {
  readonly kind: FamilyKind;
  /** The prefix of the documents' keys in Consul. */
  readonly kvPrefix: string;
  readonly documentBytesMax: number;
  readonly documentsMax: number;
  /** Set if the family has a single document. */
  readonly onlyKey?: string | undefined;
  /** Converts the notations that a write accepts to the stored form. */
  normalize(key: string, value: unknown): unknown;
  findIssues(value: unknown): readonly SchemaIssue[];
  /** Converts a valid stored value to the value that a reader returns. */
  toOutput(value: unknown): unknown;
}

export class Namespace<S extends FamilySchemas = FamilySchemas> {
  readonly layout: Layout;
  /** Every family. A family comes after the families that it refers to. */
  readonly families: readonly string[];
  /** The families that share a watch with the epoch. A reader follows them by default. */
  readonly sharedFamilies: readonly string[];
  readonly #definitions: ReadonlyMap<string, FamilyDefinition>;

  /** @param redisPrefix the `prefix` of the `RedisCopy`. ringwatch's keys need none. */
  constructor(
    readonly prefix: string,
    readonly redisPrefix: string | undefined,
    readonly schemas: S,
    define: (family: FamilyOf<S>, layout: Layout) => FamilyDefinition,
  ) {
    this.layout = layoutOf(prefix);
    this.families = Object.keys(schemas);
    this.#definitions = new Map(this.families.map((family) => [family, define(family, this.layout)]));
    this.sharedFamilies = this.families.filter((family) => ['plain', 'access'].includes(this.kindOf(family)));
  }

  /** @throws {Fault} `not_found`, reason `family_unknown`, like every method that takes a family. */
  definitionOf(family: string): FamilyDefinition {
    const definition = this.#definitions.get(family);
    if (definition !== undefined) return definition;
    const remedy = `use one of ${this.families.join(', ')}`;
    const detail = `no family ${family.slice(0, 128)} in ${this.prefix}; ${remedy}`;
    throw new Fault('not_found', detail, { reason: 'family_unknown' });
  }

  checkFamily(family: string): string {
    this.definitionOf(family);
    return family;
  }

  kindOf(family: string): FamilyKind {
    return this.definitionOf(family).kind;
  }

  /** True if Redis holds a copy of the family. */
  isCopied(family: string): boolean {
    const kind = this.kindOf(family);
    return kind === 'plain' || kind === 'query';
  }

  /** The Consul key of a document. An empty `key` gives the prefix of the family. */
  kvKeyOf(family: string, key: string): string {
    return `${this.definitionOf(family).kvPrefix}${key}`;
  }

  /** The prefix of a document's history records. */
  historyPrefixOf(family: string, key: string): string {
    return `${this.layout.historyPrefix}${family}/${key}/`;
  }

  /** @throws {Fault} `invalid_argument`, reason `document_key_invalid`. */
  checkKey(family: string, key: string): void {
    const { onlyKey } = this.definitionOf(family);
    if (typeof key !== 'string' || !DOCUMENT_KEY.test(key)) {
      const given = JSON.stringify(typeof key === 'string' ? key.slice(0, 128) : typeof key);
      const detail = `invalid key ${given}: use 1 to 128 letters, digits, dots, dashes and underscores`;
      throw new Fault('invalid_argument', detail, { reason: 'document_key_invalid' });
    }
    if (onlyKey !== undefined && key !== onlyKey) {
      const detail = `the only document of ${family} is ${onlyKey}`;
      throw new Fault('invalid_argument', detail, { reason: 'document_key_invalid' });
    }
  }

  /**
   * Validates `value` against the schema of `family`, and returns its canonical JSON.
   * @throws {Fault} `invalid_argument`, listing the invalid fields.
   */
  checkValue(family: string, value: unknown): string {
    const definition = this.definitionOf(family);
    const text = canonicalJson(value);
    if (Buffer.byteLength(text) > definition.documentBytesMax) {
      const detail = `a document of ${family} has at most ${definition.documentBytesMax} bytes`;
      throw new Fault('invalid_argument', detail, { reason: 'document_too_large' });
    }
    const issues = definition.findIssues(value);
    if (issues.length > 0) throw invalidDocument(issues);
    return text;
  }
}

/** One namespace in the source of truth. */
export interface NamespaceKv {
  readonly kv: KvStore;
  readonly namespace: Namespace;
}

export function invalidDocument(issues: readonly SchemaIssue[]): Fault {
  const lines = issues
    .slice(0, LISTED_ISSUES_MAX)
    .map((issue) => `${formatIssuePath(issue) || 'document'}: ${issue.message}`);
  return new Fault('invalid_argument', lines.join('; '), { reason: 'document_invalid' });
}
