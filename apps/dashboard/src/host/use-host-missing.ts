import { useEffect, useState } from 'preact/hooks';
import { live } from '../live/live-state.ts';
import { isKnownHost } from '../live/rest.ts';

/** How long a newly started host has to report before the page asks the gateway whether it exists. */
const ASK_AFTER_MS = 1_500;

/** Returns true once the gateway has confirmed that no host with this name has reported. */
export function useHostMissing(hostId: string, waiting: boolean): boolean {
  const [missing, setMissing] = useState(false);
  const { phase } = live.state.value;
  useEffect(() => {
    if (!waiting || phase !== 'empty') return undefined;
    const abort = new AbortController();
    const ask = (): void =>
      void isKnownHost(hostId, abort.signal).then(
        (known) => setMissing(!known),
        () => undefined, // A failed request does not mean that the host is missing.
      );
    const timer = setTimeout(ask, ASK_AFTER_MS);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  }, [hostId, waiting, phase]);
  return missing;
}
