import { schemaOf } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { LoggedSchemas, SCHEMAS_BYTES_MAX } from './schema-table.ts';

test('a trim frees capacity for new schemas', () => {
  const schemas = new LoggedSchemas();
  const large = { hash: 'large', keys: ['k'.repeat(SCHEMAS_BYTES_MAX)] };
  schemas.named(large.hash, large.keys, 1, 7);
  const another = schemaOf(['load1']);
  const hasRoom = (): boolean[] => [large, another].map((schema) => schemas.hasRoomFor(schema));
  schemas.trim(7);
  expect(hasRoom()).toEqual([true, false]);
  schemas.trim(8);
  expect(hasRoom()).toEqual([true, true]);
});
