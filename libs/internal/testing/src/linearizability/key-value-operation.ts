/** The operations of a map from keys to strings. */

export type KeyValueInput =
  | { readonly kind: 'get'; readonly key: string }
  | { readonly kind: 'put'; readonly key: string; readonly value: string }
  /** An append to an absent key acts as a put. */
  | { readonly kind: 'append'; readonly key: string; readonly value: string };

/** A get returns the value, or null if the key is absent. Put and append return null. */
export type KeyValueOutput = string | null;
