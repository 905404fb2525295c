/**
 * Checks whether a history is linearizable: whether some order of its operations respects real time and makes
 * the model return every recorded output. Unknown outcomes follow the rules of Jepsen and Porcupine.
 *
 * 1. Independent parts of the history (keys) are checked separately, smallest first.
 * 2. A test must treat `unknown` as a failure.
 */
import type { Clock } from '@ringwatch/kernel';
import type { Operation } from './history.ts';
import { LinearizationSearch, type Attempt } from './linearization-search.ts';
import type { Model } from './model.ts';

/** The result of a linearizability check. */
export type CheckResult<Input, Output> =
  | { readonly outcome: 'linearizable' }
  /** The search ran out of time or memory. */
  | { readonly outcome: 'unknown'; readonly limit: 'time' | 'memory' }
  /** The named `part` is not linearizable. The attempt shows where the order breaks. */
  | ({ readonly outcome: 'not-linearizable'; readonly part: string } & Attempt<Input, Output>);

export interface CheckOptions {
  /** Pass the system clock, because the budget limits real time. */
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Search time in milliseconds, after which the result is `unknown`. */
  readonly budgetMs: number;
}

/** Memory for about two configurations per operation. States of a model that is not narrowed can be large. */
const EXPLANATION_WORDS_PER_OPERATION = 16;
/** How many operations of a prefix a message shows, and how many characters from each end of a long value. */
const SHOWN_OPERATIONS = 5;
const SHOWN_CHARACTERS = 80;

/** Decides whether `operations`, in any order, are linearizable with respect to `model`. */
export function checkLinearizability<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  { clock, budgetMs }: CheckOptions,
): CheckResult<Input, Output> {
  const deadlineMs = clock.monotonicMs() + budgetMs;
  let limit: 'time' | 'memory' | undefined;
  for (const [part, own] of partsOf(model, operations)) {
    const narrowed: Model<unknown, Input, Output> = model.narrowTo?.(own) ?? model;
    const search = new LinearizationSearch(narrowed, own);
    switch (search.run(clock, deadlineMs)) {
      case 'linearizable':
        break;
      case 'out-of-time':
        limit ??= 'time';
        break;
      case 'out-of-memory':
        limit ??= 'memory';
        break;
      case 'not-linearizable':
        // One non-linearizable part decides the result, even if earlier parts were undecided.
        return { outcome: 'not-linearizable', part, ...explain(model, own, search.longestAttempt()) };
    }
  }
  return limit === undefined ? { outcome: 'linearizable' } : { outcome: 'unknown', limit };
}

/**
 * Picks the attempt to report. The narrowed model may stop early for reasons that a reader cannot see, so the
 * original model's attempt is preferred if a short search gets equally far.
 */
function explain<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  narrowed: Attempt<Input, Output>,
): Attempt<Input, Output> {
  if (model.narrowTo === undefined) return narrowed;
  const wordsMax = EXPLANATION_WORDS_PER_OPERATION * operations.length;
  const search = new LinearizationSearch(model, operations, wordsMax);
  search.run({ monotonicMs: () => 0 }, Infinity);
  const own = search.longestAttempt();
  return own.pending.length > 0 && own.prefix.length >= narrowed.prefix.length ? own : narrowed;
}

/** Formats a result for the message of a failed test. A violation takes several lines. */
export function describeResult(result: CheckResult<unknown, unknown>): string {
  switch (result.outcome) {
    case 'linearizable':
      return 'linearizable';
    case 'unknown':
      return `unknown: the search ran out of ${result.limit}`;
    case 'not-linearizable': {
      const { part, prefix, state, pending } = result;
      const hidden = Math.max(0, prefix.length - SHOWN_OPERATIONS);
      return [
        `not linearizable${part === '' ? '' : ` at '${part}'`}: the longest order found is`,
        ...(hidden > 0 ? [`  … ${hidden} before`] : []),
        ...prefix.slice(hidden).map(describeOperation),
        `which leaves ${shortened(state)}; then none of these can be next:`,
        ...pending.map(describeOperation),
      ].join('\n');
    }
  }
}

function describeOperation({ client, input, callAt, answer }: Operation<unknown, unknown>): string {
  const outcome =
    answer === undefined
      ? `from ${callAt}: unknown`
      : `from ${callAt} to ${answer.returnAt}: ${shortened(JSON.stringify(answer.output))}`;
  return `  client ${client} ${shortened(JSON.stringify(input))} ${outcome}`;
}

function shortened(text: string): string {
  if (text.length <= 2 * SHOWN_CHARACTERS) return text;
  return `${text.slice(0, SHOWN_CHARACTERS)}…${text.slice(-SHOWN_CHARACTERS)}`;
}

function partsOf<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
): [string, Operation<Input, Output>[]][] {
  const parts = new Map<string, Operation<Input, Output>[]>();
  for (const operation of operations) {
    const part = model.partOf?.(operation.input) ?? '';
    const own = parts.get(part);
    if (own === undefined) parts.set(part, [operation]);
    else own.push(operation);
  }
  return [...parts].sort(([, a], [, b]) => a.length - b.length);
}
