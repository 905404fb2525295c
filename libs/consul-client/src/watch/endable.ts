/**
 * Wraps a generator so that `return()` ends it immediately. A plain generator would first finish a pending
 * `next()`.
 * @param generate must finish when its signal aborts.
 */
export function endable<T>(
  generate: (signal: AbortSignal) => AsyncGenerator<T, void>,
  signal?: AbortSignal,
): AsyncIterableIterator<T, void> {
  const end = new AbortController();
  const generated = generate(AbortSignal.any([end.signal, ...(signal ? [signal] : [])]));
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    next: () => generated.next(),
    return: () => {
      end.abort();
      return generated.return(undefined);
    },
  };
}
