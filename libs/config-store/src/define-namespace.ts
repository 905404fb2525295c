/** Builds the namespace of an application from its own schemas. Tested by namespace.spec.ts. */
import { Fault } from '@ringwatch/kernel';
import { canonicalJson } from './canonical-json.ts';
import type { FamilySchema, FamilySchemas, Validation } from './family-schema.ts';
import { RINGWATCH_PREFIX } from './layout.ts';
import { DOCUMENT_BYTES_MAX, DOCUMENTS_MAX, invalidDocument, Namespace } from './namespace.ts';

/** Valid in the keys of both stores without escaping. The first character excludes `.meta` and `.state`. */
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
const NAME_REMEDY =
  'use 1 to 64 letters, digits, dots, dashes and underscores, starting with a letter or digit';

export interface NamespaceDefinition<S extends FamilySchemas> {
  /** Consul's keys start with `{prefix}/`, and Redis' keys and channel with `{prefix}:`. */
  readonly prefix: string;
  /** The schema of each family's documents. It must validate synchronously. */
  readonly families: S;
}

/** @throws {Fault} `invalid_argument`, reason `namespace_invalid`. */
export function defineNamespace<S extends FamilySchemas>(definition: NamespaceDefinition<S>): Namespace<S> {
  const { prefix, families } = definition;
  if (typeof prefix !== 'string' || !NAME.test(prefix))
    throw refusal(`the prefix ${JSON.stringify(prefix)} is invalid; ${NAME_REMEDY}`);
  if (prefix === RINGWATCH_PREFIX)
    throw refusal(`the prefix "${prefix}" holds ringwatch's configuration; choose another prefix`);
  if (Object.keys(families ?? {}).length === 0)
    throw refusal(`"${prefix}" has no families; give at least one, as in { families: { settings: schema } }`);
  return new Namespace(prefix, prefix, families, (family, { configPrefix }) => {
    if (!NAME.test(family)) throw refusal(`the family name "${family}" is invalid; ${NAME_REMEDY}`);
    const validate = createValidator(family, families[family]);
    return {
      kind: 'plain',
      kvPrefix: `${configPrefix}${family}/`,
      documentBytesMax: DOCUMENT_BYTES_MAX,
      documentsMax: DOCUMENTS_MAX,
      // Readers validate the stored JSON, so a write must pass in that form too.
      normalize: (_key, value) => JSON.parse(canonicalJson(value)) as unknown,
      findIssues: (value) => validate(value).issues ?? [],
      toOutput: (value) => {
        const result = validate(value);
        if (result.issues !== undefined) throw invalidDocument(result.issues);
        return result.value;
      },
    };
  });
}

function createValidator(family: string, schema: FamilySchema | undefined): (value: unknown) => Validation {
  const standard = schema?.['~standard'];
  if (typeof standard?.validate !== 'function')
    throw refusal(`the family ${family} has no schema; give a Standard Schema, such as one of Zod`);
  return (value) => {
    const result = standard.validate(value);
    if (!('then' in result)) return result;
    // The fault below reports the schema, so its rejection must not end the process.
    result.catch(() => undefined);
    const detail =
      `cannot validate a document of ${family}: its schema is asynchronous or has thrown an error; ` +
      'use only synchronous checks that report issues';
    throw new Fault('invalid_argument', detail, { reason: 'namespace_invalid' });
  };
}

function refusal(cause: string): Fault {
  return new Fault('invalid_argument', `cannot define a namespace: ${cause}`, {
    reason: 'namespace_invalid',
  });
}
