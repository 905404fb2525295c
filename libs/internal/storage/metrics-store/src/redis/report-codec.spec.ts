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

/** Returns the schema keys that writing the report would set, and its success callback. */
function write(codec: ReportCodec): { readonly keys: readonly string[]; readonly succeeded: () => void } {
  const { commands, written } = codec.schemasFor([report]);
  return { succeeded: written, keys: commands.map(({ key }) => key) };
}

test('a schema is rewritten if the server changed during a write', () => {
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
