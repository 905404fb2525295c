import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

const TICK_MS = 1_000;

/** Shows how long a request has been in flight. It is empty for the first second, to avoid flicker. */
export function Progress(): JSX.Element | null {
  const [seconds, setSeconds] = useState(0);
  useEffect(() => {
    const startedMs = performance.now();
    const timer = setInterval(() => setSeconds(Math.round((performance.now() - startedMs) / 1_000)), TICK_MS);
    return () => clearInterval(timer);
  }, []);
  if (seconds === 0) return null;
  return (
    <span class="query-progress muted">
      <progress aria-label="Loading" /> {seconds} s
    </span>
  );
}
