/** Dispatches each node of an expression to the code that evaluates it. */
import { assert } from '@ringwatch/kernel';
import { callFunction } from '../functions/call.ts';
import { findTotalsSelectors } from '../functions/histogram-values.ts';
import { scaleHistogram } from '../histogram/arithmetic.ts';
import type { Call, Expression, Selector } from '../syntax/ast.ts';
import { aggregate } from './aggregate.ts';
import { binary } from './binary.ts';
import {
  Evaluation,
  onlyFloats,
  type EvaluationSettings,
  type Grid,
  type VectorStream,
} from './evaluation.ts';
import { KernelPlan } from './kernel-plan.ts';
import { OPERATIONS, type FloatOperator } from './operators.ts';
import { selectInstant, withoutNames } from './select.ts';
import type { Sample } from './step-series.ts';

export class Evaluator extends Evaluation {
  #totalsSelectors: ReadonlySet<Selector> | undefined;

  /** @param root the whole expression of the query. */
  constructor(
    settings: EvaluationSettings,
    private readonly root: Expression,
  ) {
    super(settings);
  }

  hintAfterReset(selector: Selector): 'reset' | 'unknown' {
    this.#totalsSelectors ??= new Set(findTotalsSelectors(this.root));
    return this.#totalsSelectors.has(selector) ? 'reset' : 'unknown';
  }

  vector(node: Expression, grid: Grid): VectorStream {
    switch (node.kind) {
      case 'selector':
        // One step costs less than the call of a kernel.
        if (grid.count === 1) return selectInstant(this, node, grid);
        return KernelPlan.of(this, node, grid)?.series() ?? selectInstant(this, node, grid);
      case 'call':
        return callFunction(this, node, grid);
      case 'aggregation':
        return aggregate(this, node, grid);
      case 'binary':
        return binary(this, node, grid);
      case 'negate':
        return withoutNames(
          this,
          this.map(this.vector(node.operand, grid), ({ values }) => negate(values), negateSample),
          node,
        );
      default:
        assert(node.kind === 'parens' || node.kind === 'plus', `a ${node.kind} is not an instant vector`);
        return this.vector(node.operand, grid);
    }
  }

  async scalar(node: Expression, grid: Grid): Promise<Float64Array> {
    await this.work(grid.count);
    switch (node.kind) {
      case 'number':
        return new Float64Array(grid.count).fill(node.value);
      case 'call':
        return this.#callScalar(node, grid);
      case 'binary': {
        const apply = OPERATIONS[node.operator as FloatOperator];
        const left = await this.scalar(node.left, grid);
        this.hold(left.byteLength);
        const right = await this.scalar(node.right, grid);
        this.hold(-left.byteLength);
        return left.map((value, step) => apply(value, right[step] as number));
      }
      case 'negate':
        return negate(await this.scalar(node.operand, grid));
      default:
        assert(node.kind === 'parens' || node.kind === 'plus', `a ${node.kind} is not a scalar`);
        return this.scalar(node.operand, grid);
    }
  }

  async #callScalar({ name, args }: Call, grid: Grid): Promise<Float64Array> {
    const result = new Float64Array(grid.count);
    if (name === 'pi') return result.fill(Math.PI);
    if (name === 'time') return result.map((_, step) => (grid.startMs + step * grid.stepMs) / 1_000);
    // `scalar`: the value of the only float at each step, or NaN.
    const counts = new Float64Array(grid.count);
    this.hold(2 * result.byteLength);
    for await (const batch of onlyFloats(this.vector(args[0] as Expression, grid))) {
      for (const { values, present } of batch) {
        for (let step = 0; step < grid.count; step++) {
          if (present[step] === 0) continue;
          result[step] = values[step] as number;
          (counts[step] as number)++;
        }
      }
    }
    this.hold(-2 * result.byteLength);
    return result.map((value, step) => (counts[step] === 1 ? value : Number.NaN));
  }
}

function negateSample(sample: Sample): Sample {
  return typeof sample === 'number' ? -sample : scaleHistogram(sample, -1);
}

function negate(values: Float64Array): Float64Array {
  for (let step = 0; step < values.length; step++) values[step] = -(values[step] as number);
  return values;
}
