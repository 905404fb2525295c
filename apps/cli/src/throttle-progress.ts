const SECOND_MS = 1_000;

/** Returns a function that logs progress lines, at most one per second. */
export function throttleProgress(log: (line: string) => void): (line: () => string) => void {
  let loggedAtMs = performance.now();
  return (line) => {
    if (performance.now() - loggedAtMs < SECOND_MS) return;
    loggedAtMs = performance.now();
    log(line());
  };
}
