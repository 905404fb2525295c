import { parse, type Expression } from '@ringwatch/promql';
import { LRUCache } from 'lru-cache';

/** Rules and dashboards repeat their expressions. The size counts characters. */
const parsedExpressions = new LRUCache<string, Expression>({
  maxSize: 1_000_000,
  sizeCalculation: (_, text) => 100 + text.length,
});

export function parseCached(text: string): Expression {
  const known = parsedExpressions.get(text);
  if (known !== undefined) return known;
  const expression = parse(text);
  parsedExpressions.set(text, expression);
  return expression;
}
