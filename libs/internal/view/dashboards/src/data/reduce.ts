import type { Reducer } from '../vocabulary.ts';

/** A time is in Unix milliseconds. */
export type Cell = number | string | null;

/** Reduces a column to one value. A column without values gives null, except for the counts. */
export function reduceCells(cells: readonly Cell[], reducer: Reducer): Cell {
  if (reducer === 'last') return cells.at(-1) ?? null;
  const samples = cells.filter((cell) => cell !== null);
  const present = samples.filter((cell) => !Number.isNaN(cell));
  if (reducer === 'lastNumber') return present.at(-1) ?? null;
  if (reducer === 'first') return present[0] ?? null;
  if (reducer === 'count') return samples.length;
  if (reducer === 'distinct') return new Set(samples).size;
  const numbers = present.filter((cell) => typeof cell === 'number');
  return numbers.length === 0 ? null : NUMERIC[reducer](numbers);
}

const sum = (numbers: number[]): number => numbers.reduce((a, b) => a + b, 0);
const min = (numbers: number[]): number => numbers.reduce((a, b) => Math.min(a, b));
const max = (numbers: number[]): number => numbers.reduce((a, b) => Math.max(a, b));
const mean = (numbers: number[]): number => sum(numbers) / numbers.length;
const range = (numbers: number[]): number => max(numbers) - min(numbers);
const difference = (numbers: number[]): number => Number(numbers.at(-1)) - Number(numbers[0]);

function median(numbers: number[]): number {
  const middle = (numbers.length - 1) / 2;
  return mean(numbers.toSorted((a, b) => a - b).slice(Math.floor(middle), Math.ceil(middle) + 1));
}

/** A decrease is a counter reset. */
function increase(numbers: number[]): number {
  const steps = numbers.map((value, at) => {
    const previous = numbers[at - 1] ?? value;
    return value < previous ? value : value - previous;
  });
  return sum(steps);
}

const NUMERIC = { sum, min, max, mean, range, difference, median, increase };
