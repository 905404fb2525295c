/**
 * A map from keys to strings with get, put and append, used by simulations and process tests. Each key is
 * checked separately.
 *
 * Every order of concurrent appends yields a different state, which is too many to search, but only states
 * that a get can distinguish matter. The model is therefore narrowed to a history's gets: to the lineage of
 * the values they read if that is unambiguous, and otherwise to the prefixes of those values.
 */
import type { Operation } from './history.ts';
import { lineageModel } from './key-value-lineage.ts';
import type { KeyValueInput, KeyValueOutput } from './key-value-operation.ts';
import type { Model } from './model.ts';

/** Stands for any value that no get can read. Only a put leaves this state. */
const UNSEEN = Symbol('unseen');

/** The value of one key; null while the key is absent. */
export type KeyValueState = string | null | typeof UNSEEN;

/**
 * The check is fastest if a key's written values are distinct and no appended text is a prefix of another.
 */
export const keyValueModel: Model<KeyValueState, KeyValueInput, KeyValueOutput> = {
  ...modelThatSees(() => true),
  partOf: ({ key }) => key,
  narrowTo: (operations) => lineageModel(operations) ?? modelThatSees(beginsOneOf(valuesRead(operations))),
};

function modelThatSees(
  isSeen: (value: string) => boolean,
): Model<KeyValueState, KeyValueInput, KeyValueOutput> {
  const seen = (value: string): KeyValueState => (isSeen(value) ? value : UNSEEN);
  return {
    init: null,
    step: (state, input, output) => {
      switch (input.kind) {
        case 'get':
          return output === undefined || output === state ? state : undefined;
        case 'put':
          return seen(input.value);
        case 'append':
          return state === UNSEEN ? UNSEEN : seen((state ?? '') + input.value);
      }
    },
    // Strings are quoted, so that they cannot collide with the special states.
    keyOf: (state) => (typeof state === 'string' ? `'${state}'` : state === null ? 'nothing' : 'unseen'),
    isFree: (_state, { kind }) => kind === 'get',
  };
}

function valuesRead(operations: readonly Operation<KeyValueInput, KeyValueOutput>[]): string[] {
  const values = operations.map(({ input, answer }) => (input.kind === 'get' ? answer?.output : undefined));
  return values.filter((value) => typeof value === 'string');
}

/** Returns a predicate that tests whether a text is a prefix of one of `values`. */
function beginsOneOf(values: readonly string[]): (text: string) => boolean {
  const sorted = [...new Set(values)].sort();
  return (text) => {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((sorted[middle] as string) < text) low = middle + 1;
      else high = middle;
    }
    return sorted[low]?.startsWith(text) ?? false;
  };
}
