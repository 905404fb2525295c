import { systemClock } from '@ringwatch/kernel/system';
import { expect, test } from 'vitest';
import { compileTemplate } from '../template.ts';
import { expandPaced } from './paced-expansion.ts';

const SAMPLES = Array.from({ length: 1_000 }, (_, i) => ({ labels: { instance: `host-${i}` }, value: i }));
const { signal } = new AbortController();

test('slow templates yield to the event loop after each time slice', async () => {
  const events: string[] = [];
  const clock = { ...systemClock, monotonicMs: () => events.length };
  const template = ({ value }: { value: number }) => {
    events.push('expansion');
    return `${value}`;
  };
  setTimeout(() => events.push('write'), 0);
  const expand = await expandPaced(new Map([['t', template]]), SAMPLES.slice(0, 20), clock, signal);
  expect(events.indexOf('write')).toBe(2);
  expect(SAMPLES.slice(18, 20).map((sample) => expand('t', sample))).toEqual(['18', '19']);
});

test('an evaluation fails as soon as its output is too large to be stored', async () => {
  const texts = Array.from({ length: 14 }, (_, i) => `${i} {{$labels}}`.padEnd(4_000, 'x'));
  const templates = new Map(texts.map((text) => [text, compileTemplate(text)]));
  await expect(expandPaced(templates, SAMPLES, systemClock, signal)).rejects.toThrow('exceeds 16777216');
});
