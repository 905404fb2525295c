import { schemaOf, SchemaTable, type Schema } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { SentSchemas } from './feed-messages.ts';

const COMMON_KEYS = Array.from({ length: 190 }, (_, i) => `network_receive_bytes_total{device="eth${i}"}`);
const fleet = Array.from({ length: 3_000 }, (_, host) =>
  schemaOf([...COMMON_KEYS, `process{name="${host}"}`]),
);

/** Sends two rounds of reports. `missed` counts the omitted schemas that the subscriber lacked. */
function stream(schemas: readonly Schema[], sharesKeys: boolean) {
  const sent = new SentSchemas(sharesKeys);
  const table = new SchemaTable(undefined, undefined, { sharesKeys });
  const counts = { withKeys: 0, missed: 0 };
  for (const schema of [...schemas, ...schemas]) {
    if (!sent.hashes.has(schema.hash)) counts.withKeys++;
    else if (table.get(schema.hash) === undefined) counts.missed++;
    sent.add(schema);
    table.intern(schema);
  }
  return { counts, table };
}

test('the keys of 3,000 agents are sent once', () => {
  expect(stream(fleet, true).counts).toEqual({ withKeys: 3_000, missed: 0 });
});

test('a subscriber that shares no keys gets them again before it evicts them', () => {
  expect(stream(fleet, false).counts).toEqual({ withKeys: 6_000, missed: 0 });
});

test('distinct keys stay within the limits of both sides', () => {
  const schemas = Array.from({ length: 4_000 }, (_, i) => schemaOf(['common', `m${i}`.padEnd(10_000, '_')]));
  const { counts, table } = stream(schemas, true);
  expect(counts).toEqual({ withKeys: 8_000, missed: 0 });
  const held = schemas.filter(({ hash }) => table.get(hash) !== undefined);
  expect(held).toHaveLength(Math.floor(table.keyBytesMax / 10_040));
});
