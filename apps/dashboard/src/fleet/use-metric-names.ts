import { useEffect, useState } from 'preact/hooks';
import { knownMetricNames, type KnownName } from '../live/rest.ts';

const REFRESH_EVERY_MS = 15_000;

/** Polls the names of all metrics. The list starts empty and keeps its last value if a poll fails. */
export function useMetricNames(): readonly KnownName[] {
  const [names, setNames] = useState<readonly KnownName[]>([]);
  useEffect(() => {
    const abort = new AbortController();
    const poll = (): void => {
      if (document.hidden) return;
      knownMetricNames(abort.signal).then(
        (next) => setNames((before) => (sameNames(before, next) ? before : next)),
        () => undefined,
      );
    };
    poll();
    const timer = setInterval(poll, REFRESH_EVERY_MS);
    return () => {
      clearInterval(timer);
      abort.abort();
    };
  }, []);
  return names;
}

/** An unchanged list keeps its identity, so that an open menu is not re-rendered. */
function sameNames(a: readonly KnownName[], b: readonly KnownName[]): boolean {
  return (
    a.length === b.length && a.every(({ name, hosts }, i) => name === b[i]?.name && hosts === b[i]?.hosts)
  );
}
