/** The errors of parsing and evaluation. Their messages are those that Prometheus' users know. */
import { Fault } from '@ringwatch/kernel';
import type { Position } from './syntax/ast.ts';

/** A syntax or type error. The reason tells an invalid expression from an unsupported feature. */
export class ParseError extends Fault {
  readonly position: Position;

  constructor(
    position: Position,
    message: string,
    reason: 'promql_invalid' | 'promql_experimental' | 'promql_native_histogram' = 'promql_invalid',
  ) {
    super('invalid_argument', `${position.line}:${position.column}: parse error: ${message}`, { reason });
    this.position = position;
  }
}

/** A valid expression that cannot be evaluated on this data or with these arguments. */
export class EvaluationError extends Fault {
  constructor(message: string) {
    super('failed_precondition', message, { reason: 'promql_execution' });
  }
}

/** The evaluation would pass one of its limits. */
export class LimitError extends Fault {
  readonly limit: 'stepsMax' | 'memoryBytesMax';
  /** The amount that the query needs, if that is known. */
  readonly needed: number | undefined;

  /** The factor by which the limit is raised for the part of the query that passed it: 100 for a subquery. */
  readonly factor: number;

  constructor(limit: LimitError['limit'], max: number, needed?: number, factor = 1) {
    super('out_of_range', `the query needs ${needed ?? 'more'}, and the limit ${limit} is ${max * factor}`, {
      reason: 'query_limit',
    });
    this.factor = factor;
    this.limit = limit;
    this.needed = needed;
  }
}
