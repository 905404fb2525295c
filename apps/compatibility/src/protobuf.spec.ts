import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkProtobuf } from './protobuf.ts';

function writeMessage(fields: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-proto-'));
  writeFileSync(join(folder, 'ack.proto'), `syntax = "proto3"; package test; message Ack { ${fields} }`);
  return folder;
}

test.each([
  ['a new field', 'uint64 index = 1; bool late = 2;', []],
  ['a deleted field', 'reserved 1;', ['Ack 1 FIELD_NO_DELETE']],
  ['another type of a field', 'string index = 1;', ['Ack 1 FIELD_SAME_TYPE']],
])('%s (%s) breaks %j', (_change, fields, items) => {
  const breaks = checkProtobuf(writeMessage('uint64 index = 1;'), writeMessage(fields));
  expect(breaks.map(({ item }) => item)).toEqual(items);
});
