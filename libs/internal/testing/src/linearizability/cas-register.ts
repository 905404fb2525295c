/** A register with read, write and compare-and-set: the model of Jepsen's etcd tests. */
import type { Model } from './model.ts';

/** The register's value; null before the first write. */
export type RegisterValue = number | null;

export type RegisterInput =
  | { readonly kind: 'read' }
  | { readonly kind: 'write'; readonly value: number }
  | { readonly kind: 'cas'; readonly from: number; readonly to: number };

/** A read returns the value, a compare-and-set returns whether it was applied, and a write returns null. */
export type RegisterOutput = RegisterValue | boolean;

export const casRegister: Model<RegisterValue, RegisterInput, RegisterOutput> = {
  init: null,
  step: (state, input, output) => {
    switch (input.kind) {
      case 'read':
        return output === undefined || output === state ? state : undefined;
      case 'write':
        return input.value;
      case 'cas': {
        const applies = state === input.from;
        if (output !== undefined && output !== applies) return undefined;
        return applies ? input.to : state;
      }
    }
  },
  keyOf: (state) => state ?? 'null',
  isFree: (_state, { kind }, output) => kind === 'read' || (kind === 'cas' && output === false),
};
