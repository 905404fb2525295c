import { FakeClock } from '@ringwatch/kernel/fake';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { Keyspace } from '@ringwatch/redis-keyspace';
import { expect, test } from 'vitest';
import { RedisSchemas } from './redis-schemas.ts';
import { ReportCodec } from './report-codec.ts';

const schema = schemaOf(['load1']);
const report: Report = {
  hostId: 'web-1',
  timestamp: 1,
  intervalMs: 0,
  labels: undefined,
  schema,
  values: packValues([1]),
  late: false,
};

/** The keys of the schemas that a write of the report brings, and what to call when it has succeeded. */
function write(codec: ReportCodec): { readonly keys: readonly string[]; readonly succeeded: () => void } {
  const { commands, written } = codec.schemasFor([report]);
  return { succeeded: written, keys: commands.map(({ key }) => key) };
}

test('a schema is written again when the server turned out to be another one during a write', () => {
  const keyspace = new Keyspace();
  const client = { call: async () => null };
  const schemas = new RedisSchemas({ client, keyspace, clock: new FakeClock() });
  const codec = new ReportCodec(() => 'columns', schemas);
  write(codec).succeeded();
  const without = write(codec);
  expect(without.keys).toEqual([]);
  schemas.belongTo({ server: 'another', data: 'another' });
  without.succeeded();
  expect(write(codec).keys).toEqual([keyspace.schema(schema.hash)]);
});
