/** The part of Standard Schema (https://standardschema.dev) that Zod, Valibot and ArkType implement. */

export interface FamilySchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1;
    readonly validate: (value: unknown) => Validation<Output> | Promise<Validation<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

export type Validation<Output = unknown> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** The schemas of a namespace, by family. */
export type FamilySchemas = Readonly<Record<string, FamilySchema>>;

/** The name of a family of `S`. */
export type FamilyOf<S extends FamilySchemas> = keyof S & string;

/** A value as it is written and stored. */
export type InputOf<Schema extends FamilySchema> = NonNullable<Schema['~standard']['types']>['input'];

/** A value as a reader returns it, with the schema's defaults and transformations. */
export type OutputOf<Schema extends FamilySchema> = NonNullable<Schema['~standard']['types']>['output'];

/** Returns the path of an issue's field, such as `addresses.0`. It is empty for the whole document. */
export function formatIssuePath({ path = [] }: SchemaIssue): string {
  return path.map((segment) => String(typeof segment === 'object' ? segment.key : segment)).join('.');
}
