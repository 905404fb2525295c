import { expect, test } from 'vitest';
import type { Variable } from '../schema.ts';
import { resolveVariables } from './resolve.ts';

const TIMING = { start: 0, end: 60, step: 15, scrapeInterval: 15 };
const JOB: Variable = { name: 'job', type: 'label', expr: 'up' };
const HOST: Variable = { name: 'host', type: 'label', expr: 'up{job="$job"}' };
const LISTS: Record<string, string[]> = {
  up: ['web', 'db'],
  'up{job="db"}': ['db-10:1', 'db-9:1', 'db-9:2'],
  'up{job="web"}': ['web-1:1'],
  'up{job=~".*"}': ['any'],
  many: Array.from({ length: 10_001 }, (_, i) => String(i)),
};

async function selected(variables: Variable[], chosen: Record<string, string[]> = {}) {
  const list = async ({ expr = '' }) => LISTS[expr] ?? Promise.reject(new Error('down'));
  const resolved = await resolveVariables(variables, new Map(Object.entries(chosen)), TIMING, list);
  return resolved.map(({ selection, error }) => error ?? selection.options.map(({ value }) => value).join());
}

test('a variable follows its dependency, in any order of declaration', async () => {
  expect(await selected([HOST, JOB])).toEqual(['db-9:1', 'db']);
  expect(await selected([HOST, JOB], { job: ['web'] })).toEqual(['web-1:1', 'web']);
});

test('a pattern extracts distinct values, and All lists them', async () => {
  expect(await selected([JOB, { ...HOST, pattern: '(.*):', all: true }])).toEqual(['db', 'db-9,db-10']);
});

test('an unknown value is kept from a link, but not from a default or for a list', async () => {
  expect(await selected([JOB], { job: ['gone'] })).toEqual(['gone']);
  expect(await selected([{ ...JOB, default: ['gone'] }])).toEqual(['db']);
  expect(
    await selected([{ name: 'a', type: 'list', options: [{ value: '1m' }] }], { a: ['x or y'] }),
  ).toEqual(['1m']);
});

test('a failure reaches only the dependents, and a cycle ends', async () => {
  expect(await selected([{ ...JOB, expr: 'x' }, HOST, { ...JOB, name: 'other' }])).toEqual([
    'down',
    'down',
    'db',
  ]);
  expect(await selected([{ ...HOST, name: 'job' }])).toEqual(['any']);
});

test('All fails instead of selecting a part of too many values', async () => {
  expect(await selected([{ ...JOB, expr: 'many', all: true }])).toEqual([
    expect.stringContaining('set its allValue'),
  ]);
});
