import { describe, expect, it } from 'vitest';
import { jsonDiff } from './json-diff.ts';

describe('jsonDiff', () => {
  it('ignores the order of keys', () => {
    expect(jsonDiff({ a: 1, b: [{ c: null }] }, { b: [{ c: null }], a: 1 })).toEqual([]);
  });

  it('lists changed, added and removed fields by path', () => {
    expect(jsonDiff({ a: 1, b: [{ c: 1 }, 2], d: null }, { a: '1', b: [{ c: 2 }], 'e.f': {} })).toStrictEqual(
      [
        { path: 'a', before: 1, after: '1' },
        { path: 'b[0].c', before: 1, after: 2 },
        { path: 'b[1]', before: 2 },
        { path: 'd', before: null },
        { path: '["e.f"]', after: {} },
      ],
    );
  });

  it('lists each field of a created or deleted object', () => {
    expect(jsonDiff(undefined, { a: 1 })).toStrictEqual([{ path: 'a', after: 1 }]);
    expect(jsonDiff({ a: 1 }, undefined)).toStrictEqual([{ path: 'a', before: 1 }]);
    expect(jsonDiff(undefined, {})).toStrictEqual([{ path: '', after: {} }]);
  });

  it('does not read inherited properties', () => {
    expect(jsonDiff({}, { constructor: 1 })).toStrictEqual([{ path: 'constructor', after: 1 }]);
  });
});
