import { beforeEach, describe, expect, test } from 'vitest';
import type { ConfigDocument } from './document.ts';
import { DocumentTable } from './document-table.ts';
import { RINGWATCH } from './ringwatch-namespace.ts';

const document = (
  key: string,
  index: number,
  text: string | undefined = `"${key}${index}"`,
): ConfigDocument => {
  return { family: 'routes', key, version: { epoch: 1, index }, text, hash: text ?? '', atMs: 0 };
};
const deleted = (key: string, index: number): ConfigDocument => ({
  ...document(key, index),
  text: undefined,
  hash: '',
});

describe('document table', () => {
  let table: DocumentTable;
  const textOf = (key: string): string | undefined => table.get('routes', key)?.document.text;
  const live = (): string[] =>
    table
      .list('routes')
      .filter(({ document: { text } }) => text !== undefined)
      .map(({ document: { key } }) => key);

  beforeEach(() => {
    table = new DocumentTable(RINGWATCH.families);
  });

  test('accepts later versions and never goes back, from any source', () => {
    table.merge('routes', [document('a', 5)], 'redis');
    expect(table.merge('routes', [document('a', 4)], 'authority').changed).toEqual([]);
    expect(textOf('a')).toBe('"a5"');
    expect(table.merge('routes', [document('a', 6)], 'redis').changed).toHaveLength(1);
  });

  test('a later epoch wins over any index of an earlier one', () => {
    table.merge('routes', [document('a', 50)], 'authority');
    const next = { ...document('a', 2), version: { epoch: 2, index: 2 } };
    expect(table.merge('routes', [next], 'authority').changed).toEqual([next]);
  });

  test('at equal versions the source of truth wins over the copy', () => {
    table.merge('routes', [document('a', 5, '"damaged"')], 'redis');
    table.merge('routes', [document('a', 5, '"true"')], 'authority');
    expect(textOf('a')).toBe('"true"');
    table.merge('routes', [document('a', 5, '"damaged"')], 'redis');
    expect(table.get('routes', 'a')).toMatchObject({ source: 'authority', document: { text: '"true"' } });
  });

  test('a confirmation by the copy does not let later corruption of the copy win', () => {
    table.merge('routes', [document('a', 5, '"true"')], 'authority');
    table.merge('routes', [document('a', 5, '"true"')], 'redis');
    table.merge('routes', [document('a', 5, '"damaged"')], 'redis');
    expect(textOf('a')).toBe('"true"');
  });

  test('a repair of the copy reaches a reader that knows only the copy', () => {
    table.merge('routes', [document('a', 5, '"damaged"')], 'redis');
    table.merge('routes', [document('a', 5, '"true"')], 'redis');
    expect(textOf('a')).toBe('"true"');
  });

  test('a confirmation changes the source and nothing else', () => {
    table.merge('routes', [document('a', 5)], 'snapshot');
    expect(table.merge('routes', [document('a', 5)], 'redis').changed).toEqual([]);
    expect(table.get('routes', 'a')?.source).toBe('redis');
  });

  test('a document that is missing from a listing stays, and a tombstone removes it', () => {
    table.merge('routes', [document('a', 1), document('b', 2)], 'authority');
    table.merge('routes', [deleted('b', 3)], 'authority');
    expect(live()).toEqual(['a']);
  });

  test('a tombstone is dropped when the source of truth purges it, not when the copy does', () => {
    table.merge('routes', [deleted('a', 3)], 'authority');
    table.merge('routes', [], 'redis');
    expect(table.get('routes', 'a')).toBeDefined();
    table.merge('routes', [], 'authority');
    expect(table.get('routes', 'a')).toBeUndefined();
  });

  const five = ['a', 'b', 'c', 'd', 'e'];
  test.each([
    { title: 'an empty listing', listing: [] },
    { title: 'a listing of three of five', listing: ['c', 'd', 'e'].map((key) => document(key, 9)) },
  ])('$title is held and ignored entirely', ({ listing }) => {
    table.merge(
      'routes',
      five.map((key, at) => document(key, at)),
      'authority',
    );
    expect(table.merge('routes', listing, 'authority')).toEqual({ changed: [], held: true });
    expect(live()).toEqual(five);
    expect(textOf('c')).toBe('"c2"');
  });

  test('any number of tombstones does not count as a loss', () => {
    table.merge(
      'routes',
      five.map((key, at) => document(key, at)),
      'authority',
    );
    const listing = [...five.slice(1).map((key) => deleted(key, 9)), document('a', 10)];
    expect(table.merge('routes', listing, 'authority').held).toBe(false);
    expect(live()).toEqual(['a']);
    expect(textOf('a')).toBe('"a10"');
  });

  test('an unreadable document is not a loss, and its tombstone is kept', () => {
    table.merge('routes', [...five.map((key, at) => document(key, at)), deleted('f', 7)], 'authority');
    const unreadable = ['a', 'b', 'c', 'f'];
    const listing = ['d', 'e'].map((key) => document(key, 9));
    expect(table.merge('routes', listing, 'authority', unreadable).held).toBe(false);
    expect(live()).toEqual(five);
    expect(table.get('routes', 'f')).toBeDefined();
  });

  test('deletions made while the process was down apply, even to much of the family', () => {
    const four = ['a', 'b', 'c', 'd'].map((key) => document(key, 1));
    table.merge('routes', four, 'snapshot');
    const now = [document('a', 1), ...['b', 'c', 'd'].map((key) => deleted(key, 2))];
    expect(table.merge('routes', now, 'authority').held).toBe(false);
    expect(live()).toEqual(['a']);
  });
});
