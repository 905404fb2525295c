import { expect, test } from 'vitest';
import { ControlState } from './control-state.ts';
import { SETTINGS_ENTRY_BYTES_MAX, SettingsTable, type SettingsDocument } from './settings-table.ts';

const document = (id: string, text?: string): SettingsDocument => ({
  id,
  version: { epoch: 1, index: 1 },
  text,
});

test('a stored entry applies, and survives a snapshot', () => {
  const state = ControlState.founded({ clusterId: 'c', partitions: 1, members: [], replicas: [[]] });
  expect(state.snapshot()).not.toHaveProperty('settings');
  const documents = '[{"id":"brokers/settings","version":{"epoch":1,"index":7},"text":"{}"}]';
  const entry = `{"v":1,"timeMs":5,"kind":"settings","clusterId":"c","base":0,"set":${documents}}`;
  expect(state.apply(4, Buffer.from(entry))).toBeUndefined();
  expect(JSON.stringify(new ControlState(state.snapshot()).settings)).toBe(
    `{"clusterId":"c","revision":4,"isComplete":true,"documents":${documents}}`,
  );
});

test('a change that was computed from another revision has no effect', () => {
  const table = new SettingsTable();
  table.apply(3, { clusterId: 'c', base: 0, set: [document('routes/a', '1')] });
  const refusal = table.apply(4, { clusterId: 'c', base: 0, set: [document('routes/a', '2')] });
  expect(refusal?.reason).toBe('stale_settings');
  expect(table.current).toMatchObject({ revision: 3, documents: [{ text: '1' }] });
});

test("the first change of a restored cluster replaces the former cluster's documents", () => {
  const table = new SettingsTable();
  table.apply(3, { clusterId: 'former', base: 0, set: [document('routes/a', '1')] });
  table.apply(9, { clusterId: 'c', base: 3, set: [document('routes/b', '2')], hasMore: true });
  expect(table.current).toMatchObject({ isComplete: false, documents: [{ id: 'routes/b' }] });
});

test('an entry or a table above its limit is refused with the size, the limit and the remedy', () => {
  const table = new SettingsTable();
  const put = (index: number, bytes: number): string | undefined => {
    const set = [document(`routes/${index}`, 'x'.repeat(bytes))];
    return table.apply(index, { clusterId: 'c', base: table.current.revision, set })?.detail;
  };
  expect(put(1, SETTINGS_ENTRY_BYTES_MAX)).toMatch(/one entry would have \d+ bytes \(limit 262144\); delete/);
  for (let index = 2; index < 35; index++) expect(put(index, 250_000)).toBeUndefined();
  expect(put(35, 250_000)).toMatch(/all documents would have \d+ bytes \(limit 8388608\)/);
  expect(table.current.documents).toHaveLength(33);
});
