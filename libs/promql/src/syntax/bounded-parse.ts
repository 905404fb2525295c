/** Parses the expressions of documents, with bounded work for their regular expressions. */
import { toFault } from '@ringwatch/kernel';
import { ParseError } from '../errors.ts';
import { acceptsAbsent, needsRegex, type Matcher } from '../matcher.ts';
import { RegexBudget } from '../regex-budget.ts';
import { childrenOf, selectorsOf, unwrap, type Expression, type Selector } from './ast.ts';
import { parseSelectorWith, parseWith } from './parse.ts';

/** @throws {ParseError} also if the regular expressions exceed a {@link RegexBudget}. */
export function parseBounded(text: string): Expression {
  const budget = new RegexBudget();
  const expression = parseWith(text, (matcher) => checkWithin(budget, matcher));
  chargeReplacements(expression, budget);
  return expression;
}

/** Parses series selectors that share one budget. @throws as {@link parseBounded}. */
export function parseBoundedSelectors(texts: readonly string[]): (readonly Matcher[])[] {
  const budget = new RegexBudget();
  return texts.map((text) => parseSelectorWith(text, (matcher) => checkWithin(budget, matcher)));
}

function checkWithin(budget: RegexBudget, matcher: Matcher): boolean {
  if (needsRegex(matcher)) budget.charge(matcher.value);
  return acceptsAbsent(matcher);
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
