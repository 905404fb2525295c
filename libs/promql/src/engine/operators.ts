/** The arithmetic and comparison operators on two floats. A comparison gives 1 or 0. */
import type { ArithmeticOperator, ComparisonOperator } from '../syntax/ast.ts';

export type FloatOperator = ArithmeticOperator | ComparisonOperator;

export const OPERATIONS: Readonly<Record<FloatOperator, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '%': (a, b) => a % b,
  // IEEE 754 defines these cases as 1; JavaScript gives NaN.
  '^': (a, b) => (a === 1 || (a === -1 && Math.abs(b) === Infinity) ? 1 : a ** b),
  atan2: Math.atan2,
  '==': (a, b) => Number(a === b),
  '!=': (a, b) => Number(a !== b),
  '<': (a, b) => Number(a < b),
  '<=': (a, b) => Number(a <= b),
  '>': (a, b) => Number(a > b),
  '>=': (a, b) => Number(a >= b),
};
