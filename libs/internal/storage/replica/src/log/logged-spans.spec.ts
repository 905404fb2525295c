import { Block, encodeBlock } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { loadReport } from '../fake.ts';
import { LoggedSpans } from './logged-spans.ts';
import type { RetainedEntry } from './retained-log.ts';

function entryAt(index: number, timestamps: readonly number[]): Pick<RetainedEntry, 'entry' | 'index'> {
  const reports = timestamps.map((timestamp, i) => loadReport(`h${i}`, timestamp));
  const block = new Block(encodeBlock(reports, () => true));
  return { index, entry: { kind: 'reports', block } as unknown as RetainedEntry['entry'] };
}

test('a time range needs the last entry with reports in it, including late ones', () => {
  const logged = new LoggedSpans(3);
  logged.add(entryAt(5, [600, 610, 659]));
  logged.add(entryAt(6, [660]));
  logged.add(entryAt(9, [720, 605, 721]));
  expect(logged.neededFor(600, 660)).toBe(9);
  expect(logged.neededFor(660, 720)).toBe(6);
  expect(logged.neededFor(0, 600)).toBe(3);
  logged.trim(7);
  expect(logged.neededFor(660, 720)).toBe(3);
  expect(logged.neededFor(0, 900)).toBe(9);
});
