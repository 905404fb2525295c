import { SETTINGS_ENTRY_BYTES_MAX, SettingsTable, type SettingsDocument } from '@ringwatch/cluster';
import { expect, test } from 'vitest';
import { changesOf, type SettingsSources } from './settings-changes.ts';
import { byId } from './settings-documents.ts';

const at = (id: string, index: number, text?: string): SettingsDocument => {
  return { id, version: { epoch: 1, index }, text };
};
const NOTHING: SettingsSources = { own: [], copied: [], listed: undefined, held: [], unreadable: [] };
const [OLD, NOW, NEW] = [at('routes/a', 1, 'old'), at('routes/a', 5, 'now'), at('routes/a', 9, 'new')];

test.each<[string, Partial<SettingsSources>]>([
  ['no configuration', {}],
  ['an empty Consul', { listed: [] }],
  ['an older copy', { own: [OLD], copied: [OLD] }],
  ['a later version that no live source confirms', { own: [NEW] }],
  ['a later version from before Consul was rebuilt', { own: [NEW], copied: [NEW], listed: [NOW] }],
  ['a held family', { own: [NEW], listed: [NEW], held: ['routes'] }],
])('a leader with %s changes nothing', (_, sources) => {
  expect(changesOf(byId([NOW]), false, { ...NOTHING, ...sources })).toEqual([]);
});

test.each<[string, Partial<SettingsSources>]>([
  ['an empty Consul', { own: [NOW], listed: [] }],
  ['only a snapshot file', { own: [NOW] }],
  ['a held family', { own: [NOW], listed: [NOW], held: ['brokers'] }],
  ['a document that it has never read', { own: [NOW], listed: [NOW], unreadable: ['brokers/settings'] }],
])('a leader with %s makes no first commit', (_, sources) => {
  expect(changesOf(byId([]), true, { ...NOTHING, ...sources })).toEqual([]);
});

test('a change has only the changed document, and drops the tombstones that Consul has purged', () => {
  const [kept, recent] = [at('routes/kept', 2, 'x'), at('routes/recent', 3)];
  const committed = byId([NOW, kept, recent, at('routes/purged', 4)]);
  const changes = changesOf(committed, false, { ...NOTHING, listed: [NEW, kept, recent] });
  expect(changes).toEqual([{ set: [NEW], purge: ['routes/purged'] }]);
});

test('a large change is split, with storage clusters before their routes and deleted after them', () => {
  const routes = Array.from({ length: 1_000 }, (_, i) => at(`routes/r${i}`, 1, 'x'.repeat(600)));
  const listed = [at('storage-clusters/gone', 1), ...routes, at('storage-clusters/new', 1, '{}')];
  const changes = changesOf(byId([]), true, { ...NOTHING, listed });
  expect(changes.length).toBe(Math.ceil(JSON.stringify(listed).length / SETTINGS_ENTRY_BYTES_MAX));
  const table = new SettingsTable();
  for (const [base, change] of changes.entries()) {
    expect(table.current.isComplete).toBe(false);
    expect(table.apply(base + 1, { clusterId: 'c', base, ...change })).toBeUndefined();
  }
  const ids = table.current.documents.map(({ id }) => id);
  expect([table.current.isComplete, ids.length]).toEqual([true, 1_002]);
  expect([ids[0], ids.at(-1)]).toEqual(['storage-clusters/new', 'storage-clusters/gone']);
});
