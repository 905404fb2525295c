import { expect, test } from 'vitest';
import { readControl } from './control-entry.ts';
import { HaTable, type HaChange } from './ha-table.ts';

/** As brokers store them. Do not change these texts. */
const ENTRIES = [
  `{"v":1,"timeMs":100,"kind":"elect","pair":"p","replica":"a","afterIndex":0,"lease":{"afterMs":0,
    "untilMs":110,"oldestMs":90,"failoverMs":30,"client":"c",
    "activity":{"newestMs":99,"upMs":0,"hashes":[7]}}}`,
  `{"v":1,"timeMs":101,"kind":"standby","pair":"p","replica":"b",
    "activity":{"newestMs":98,"upMs":97,"hashes":[8]}}`,
  '{"v":1,"timeMs":102,"kind":"failover","pair":"p","replica":"b","marginMs":10}',
];
const RESTART = `{"v":1,"timeMs":10,"kind":"elect","pair":"p","replica":"a","afterIndex":3,
  "lease":{"afterMs":0,"untilMs":20,"oldestMs":9,"failoverMs":30,"client":"c",
    "activity":{"newestMs":9,"upMs":0,"hashes":[7]}},"restarts":true}`;
const SNAPSHOT = `[{"pair":"p","replica":"b","index":3,"first":{"replica":"a","timeMs":90},
  "lease":{"afterMs":120,"untilMs":120,"client":"c","renewedMs":102},
  "replicas":[{"name":"b","seenMs":101,"newestMs":98,"upMs":97,"series":[[8,101]]},
    {"name":"a","seenMs":100,"newestMs":99,"upMs":0,"series":[[7,100]]}]}]`;

test('the stored entries give the stored snapshot', () => {
  const table = new HaTable();
  for (const [i, text] of ENTRIES.entries()) {
    const entry = readControl(Buffer.from(text));
    expect(table.apply(i + 1, entry as HaChange, entry.timeMs)).toBeUndefined();
  }
  expect(table.byPair).toEqual(new HaTable(JSON.parse(SNAPSHOT)).byPair);
});

test('the stored restart discards only the election that it names', () => {
  const entry = readControl(Buffer.from(RESTART));
  const table = new HaTable(JSON.parse(SNAPSHOT));
  expect(table.apply(4, entry as HaChange, entry.timeMs)).toBeUndefined();
  expect(table.byPair.get('p')).toMatchObject({ replica: 'a', lease: { afterMs: 0, untilMs: 20 } });
  expect(table.apply(5, { ...(entry as HaChange), replica: 'b' }, entry.timeMs)?.reason).toBe(
    'other_replica',
  );
});
