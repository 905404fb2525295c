/** Derives from a rule's expression which data it needs. */
import { format, parse, reachOf, type Expression } from '@ringwatch/promql';
import { childrenOf, isComparison } from '@ringwatch/promql/internal';

export interface RuleInputs {
  /** The expression without its conditions. It returns each series that has a value. */
  readonly unfiltered: string;
  /** The age of the oldest sample that a range or an offset reads. */
  readonly reachMs: number;
  /** Whether the rule fires for data that is absent. */
  readonly detectsAbsence: boolean;
}

/** @param expression must be valid. */
export function findInputs(expression: string): RuleInputs {
  const tree = parse(expression);
  const reaches = reachOf(tree, 0) ?? [];
  return {
    unfiltered: format(withoutConditions(tree)),
    reachMs: Math.max(0, ...reaches.map(({ fromMs }) => -fromMs)),
    detectsAbsence: callsAbsent(tree),
  };
}

function withoutConditions(node: Expression): Expression {
  if (node.kind === 'call') return { ...node, args: node.args.map(withoutConditions) };
  if ('operand' in node) return { ...node, operand: withoutConditions(node.operand) };
  if (node.kind !== 'binary') return node;
  const left = withoutConditions(node.left);
  if (node.operator === 'unless') return left;
  const returnsBool = isComparison(node.operator) && node.trims === undefined;
  return { ...node, left, right: withoutConditions(node.right), returnsBool };
}

function callsAbsent(node: Expression): boolean {
  return (node.kind === 'call' && node.name.startsWith('absent')) || childrenOf(node).some(callsAbsent);
}
