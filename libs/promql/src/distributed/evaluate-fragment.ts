/** Evaluates a fragment over the series of one broker. */
import { Fault } from '@ringwatch/kernel';
import { settingsOf, type QueryResult, type EvaluateOptions } from '../engine/evaluate.ts';
import { SERIES_BYTES, type Grid } from '../engine/evaluation.ts';
import { Evaluator } from '../engine/evaluator.ts';
import type { Expression } from '../syntax/ast.ts';
import { fragmentAt, type NodePath } from './fragment-plan.ts';
import { OrderDependent } from './order-dependent.ts';
import { isMergeable, PartialGroups, type FragmentRow } from './partial-groups.ts';

export type DistributedOptions = Omit<EvaluateOptions, 'delaysNameRemoval'>;

/** A node of an expression, and its evaluation times. They differ from the query's inside a subquery. */
export interface Fragment {
  readonly path: NodePath;
  readonly grid: Grid;
}

export interface FragmentSink {
  /** Called with the estimated size of the result as it grows, before the rows are written. It may throw. */
  expect(bytes: number): void;
  write(row: FragmentRow): Promise<void> | undefined;
}

/**
 * @throws {Fault} as `evaluate`, and `unimplemented` if the node is not a fragment.
 * @throws {OrderDependent} if the result needs the buckets of a native histogram.
 */
export async function evaluateFragment(
  root: Expression,
  { path, grid }: Fragment,
  options: DistributedOptions,
  sink: FragmentSink,
): Promise<Omit<QueryResult, 'value'>> {
  const node = fragmentAt(root, path);
  if (node === undefined)
    throw new Fault('unimplemented', `cannot evaluate the node [${path.join()}]: it is not a fragment`);
  const evaluator = new Evaluator(settingsOf(options), root);
  for await (const rows of rowsOf(evaluator, node, grid, sink)) {
    for (const row of rows) {
      const pause = sink.write(row);
      if (pause !== undefined) await pause;
    }
  }
  return { warnings: [...evaluator.warnings], infos: [...evaluator.infos] };
}

async function* rowsOf(
  evaluator: Evaluator,
  node: Expression,
  grid: Grid,
  sink: FragmentSink,
): AsyncGenerator<Iterable<FragmentRow>> {
  if (isMergeable(node)) {
    const groups = new PartialGroups(evaluator, node, grid);
    for await (const batch of evaluator.vector(node.operand, grid)) {
      await groups.add(batch);
      sink.expect(groups.bytes);
    }
    yield groups.rows();
    return;
  }
  let bytes = 0;
  for await (const batch of evaluator.vector(node, grid)) {
    if (batch.some(({ histograms }) => histograms !== undefined)) throw new OrderDependent();
    bytes += batch.length * (SERIES_BYTES + 9 * grid.count);
    sink.expect(bytes);
    yield batch.map(({ labels, values, present }) => ({ labels, values, details: present }));
  }
}
