import * as fc from 'fast-check';
import { Command } from 'ioredis';
import { expect, test } from 'vitest';
import { BulkCommand } from './bulk-command.ts';

const anyArgument = fc.oneof(
  fc.string({ maxLength: 120, size: 'max' }),
  fc.string({ unit: 'binary' }),
  fc.constantFrom('\ud800', '€'.repeat(400), 'x'.repeat(1_000)),
  fc.uint8Array().map((bytes) => Buffer.from(bytes)),
  fc.double(),
);

test('a command is encoded to the same bytes as in ioredis', async () => {
  await fc.assert(
    fc.property(fc.array(anyArgument, { maxLength: 120, size: 'max' }), (args) => {
      const theirs = Buffer.from(new Command('evalsha', args).toWritable({}));
      expect(new BulkCommand('evalsha', args, null).toWritable().toString('hex')).toBe(
        theirs.toString('hex'),
      );
    }),
  );
});
