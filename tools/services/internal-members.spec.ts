import { expect, test } from 'vitest';
import { stripInternalMembers } from './internal-members.mjs';

const DECLARATIONS = `/** Mentions @internal, and is no member. */
export declare class Store {
    /** @internal */
    readonly parts: Parts;
    /** Closes the store. */
    close(): void;
    /**
     * The phase.
     * @internal
     */
    get phase(): Phase;
}`;

test('members with the internal tag are removed with their comments', () => {
  const lines = stripInternalMembers(DECLARATIONS).split('\n');
  expect(lines.map((line) => line.trim()).filter(Boolean)).toEqual([
    '/** Mentions @internal, and is no member. */',
    'export declare class Store {',
    '/** Closes the store. */',
    'close(): void;',
    '}',
  ]);
});

test('the remaining members keep their line numbers', () => {
  const findLine = (text: string) => text.split('\n').indexOf('    close(): void;');
  expect(findLine(stripInternalMembers(DECLARATIONS))).toBe(findLine(DECLARATIONS));
});
