/** OpenAPI lists a document route once per family, because each family's values have their own schema. */
import { ALL_FAMILIES, familySchema, type Family } from '@ringwatch/config-store';
import type { DeclaredRoute, OperationVariant } from '@ringwatch/service/nest';
import type { z } from 'zod';
import { storedDocument } from './rest-schemas.ts';

interface FamilySchemas {
  readonly name: Family;
  /** The name in PascalCase. */
  readonly id: string;
  readonly value: z.ZodType;
  readonly stored: z.ZodType;
}

const FAMILIES = ALL_FAMILIES.map((name): FamilySchemas => {
  const id = name.replaceAll(/(?:^|-)([a-z])/g, (_, letter: string) => letter.toUpperCase());
  const value = familySchema(name);
  return { name, id, value, stored: storedDocument(value).meta({ id: `${id}Document` }) };
});

/** The family's name extends the id, and replaces `:family` in the path and "a family" in the summary. */
export function perFamily(
  schemasOf: (family: FamilySchemas) => OperationVariant,
): NonNullable<DeclaredRoute['variants']> {
  return (_routes, { id, path, summary }) =>
    FAMILIES.map((family) => ({
      id: `${id}${family.id}`,
      path: path.replace(':family', family.name),
      summary: summary.replace('a family', family.name),
      ...schemasOf(family),
    }));
}
