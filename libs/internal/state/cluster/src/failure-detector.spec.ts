import { expect, test } from 'vitest';
import { FailureDetector } from './failure-detector.ts';

const ALL = ['a', 'b', 'c', 'd', 'e'];

/**
 * Returns the silent members after `seconds`, during which each of `witnesses` has sent one liveness report
 * per second.
 */
function silentAfter(
  seconds: number,
  witnesses: readonly string[],
  silentMs: (of: string, to: string, atMs: number) => number | undefined,
): readonly string[] {
  const detector = new FailureDetector();
  let silent: readonly string[] = [];
  for (let atMs = 0; atMs <= seconds * 1_000; atMs += 1_000) {
    for (const id of witnesses) {
      const known = ALL.flatMap((other) => {
        const ms = silentMs(other, id, atMs);
        return ms === undefined ? [] : [[other, ms] as const];
      });
      detector.report(id, { atMs, silentMs: new Map(known) });
    }
    silent = detector.silent(ALL, atMs);
  }
  return silent;
}

const never =
  (...ids: string[]) =>
  (of: string, _to: string, atMs: number): number =>
    ids.includes(of) ? atMs : 0;

test('a member that no other hears is silent after 15 s, not before', () => {
  expect(silentAfter(14, ['a', 'b', 'c', 'd'], never('e'))).toEqual([]);
  expect(silentAfter(15, ['a', 'b', 'c', 'd'], never('e'))).toEqual(['e']);
});

test('a member that sends reports is not silent, even if no peer hears it', () => {
  expect(silentAfter(60, ALL, never('e'))).toEqual([]);
});

test('a minority cannot declare a member silent', () => {
  const toOne = (of: string, to: string, atMs: number): number => (of === 'e' && to === 'a' ? atMs : 0);
  expect(silentAfter(30, ['a', 'b', 'c', 'd'], toOne)).toEqual([]);
});

test('an isolated leader declares no member silent', () => {
  expect(silentAfter(60, [], never())).toEqual([]);
});

test('a new member gets the full timeout', () => {
  const detector = new FailureDetector();
  const hear = (atMs: number, members: readonly string[]): readonly string[] => {
    for (const id of ['a', 'b', 'c']) detector.report(id, { atMs, silentMs: new Map([['a', 0]]) });
    return detector.silent(members, atMs);
  };
  hear(0, ['a', 'b', 'c']);
  expect(hear(60_000, ['a', 'b', 'c', 'd'])).toEqual([]);
  expect(hear(74_000, ['a', 'b', 'c', 'd'])).toEqual([]);
  expect(hear(75_000, ['a', 'b', 'c', 'd'])).toEqual(['d']);
});

test('a new witness does not count against members that it does not know yet', () => {
  const detector = new FailureDetector();
  const hear = (atMs: number, newcomers: readonly string[]): readonly string[] => {
    detector.report('a', { atMs, silentMs: new Map([['e', 0]]) });
    for (const id of newcomers) detector.report(id, { atMs, silentMs: new Map() });
    return detector.silent(ALL, atMs).filter((id) => id === 'e');
  };
  hear(0, []);
  expect(hear(60_000, ['b', 'c'])).toEqual([]);
  expect(hear(75_000, ['b', 'c'])).toEqual(['e']);
});
