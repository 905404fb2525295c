import { expect, test } from 'vitest';
import { EVICTABLE_FLAGS } from './eviction.ts';
import { ENTRIES_MAX, KvTable, type KvMutation } from './kv-table.ts';

const put = (key: string, flags = 0): KvMutation => ({ kind: 'put', key, value: Buffer.from('x'), flags });
const records = (table: KvTable): string[] => table.list('record/').entries.map(({ key }) => key);

function fullTable(): KvTable {
  const table = new KvTable();
  for (let at = 2; at < ENTRIES_MAX; at++) table.apply(put(`kept/${at}`));
  for (const key of ['record/old', 'record/new']) table.apply(put(key, EVICTABLE_FLAGS));
  return table;
}

test('a write to a full store evicts the oldest evictable entry, and no other entry', () => {
  const table = fullTable();
  const { index } = table;
  table.apply(put('a'));
  expect([records(table), table.index]).toEqual([['record/new'], index + 1]);
  table.apply(put('b'));
  expect(() => table.apply(put('c'))).toThrow('KV store is full');
});

test('a failed transaction evicts nothing', () => {
  const table = fullTable();
  expect(table.transact([put('a'), { kind: 'get', key: 'absent' }]).refusals).toHaveLength(1);
  expect(() => table.transact(['a', 'b', 'c'].map((key) => put(key)))).toThrow('KV store is full');
  expect(records(table)).toEqual(['record/new', 'record/old']);
});
