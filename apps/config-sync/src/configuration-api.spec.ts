import { readFileSync } from 'node:fs';
import { ALL_FAMILIES, familySchema, type Family } from '@ringwatch/config-store';
import { expect, test } from 'vitest';
import { z } from 'zod';

const page = readFileSync(new URL('../../../docs/reference/configuration-api.md', import.meta.url), 'utf8');
const sectionOf = (family: Family): string => page.split(`\n### ${family}\n`)[1]?.split(/\n##+ /)[0] ?? '';

interface Variant {
  readonly properties: object;
  readonly required?: readonly string[];
}

function fieldsOf({ properties, required = [] }: Variant): string[] {
  return Object.keys(properties).map((field) => (required.includes(field) ? field : `${field}?`));
}

test.each(ALL_FAMILIES)(
  'the page names every field of %s, and its example is the one of OpenAPI',
  (family) => {
    const schema = z.toJSONSchema(familySchema(family)) as Variant & {
      readonly oneOf?: readonly Variant[];
      readonly examples: readonly unknown[];
    };
    const section = sectionOf(family);
    const fields = [...section.matchAll(/^\| `(\w+\??)` \|/gm)].map(([, field]) => field);
    expect(new Set(fields)).toEqual(new Set((schema.oneOf ?? [schema]).flatMap(fieldsOf)));
    const example = JSON.parse(/```json family=\S+\n([\s\S]*?)```/.exec(section)?.[1] ?? '') as unknown;
    expect(example).toEqual(schema.examples[0]);
    expect(familySchema(family).parse(example)).toEqual(example);
  },
);
