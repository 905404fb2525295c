/** Parses the expressions of documents, with bounded work for their regular expressions. */
import { toFault } from '@ringwatch/kernel';
import { ParseError } from '../errors.ts';
import { acceptsAbsent, needsRegex } from '../matcher.ts';
import { RegexBudget } from '../regex-budget.ts';
import { childrenOf, selectorsOf, unwrap, type Expression, type Selector } from './ast.ts';
import { parseWith } from './parse.ts';

/** @throws {ParseError} also if the regular expressions exceed a {@link RegexBudget}. */
export function parseBounded(text: string): Expression {
  const budget = new RegexBudget();
  const expression = parseWith(text, (matcher) => {
    if (needsRegex(matcher)) budget.charge(matcher.value);
    return acceptsAbsent(matcher);
  });
  chargeReplacements(expression, budget);
  return expression;
}

/** Returns the selectors of a valid expression, without compiling their regular expressions again. */
export function listSelectors(text: string): Selector[] {
  return selectorsOf(parseWith(text, () => false));
}

function chargeReplacements(node: Expression, budget: RegexBudget): void {
  const children = childrenOf(node);
  for (const child of children) chargeReplacements(child, budget);
  if (node.kind !== 'call' || node.name !== 'label_replace') return;
  const pattern = unwrap(children.at(-1) as Expression);
  try {
    if (pattern.kind === 'string') budget.charge(pattern.value);
  } catch (error) {
    throw new ParseError(pattern.position, toFault(error).detail);
  }
}
