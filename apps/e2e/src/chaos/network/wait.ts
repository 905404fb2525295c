import { until } from '../../until.ts';

const POLL_MS = 500;

/** Repeats `check` until it does not throw. @throws after `timeoutMs`, with the last failure. */
export async function eventually(what: string, timeoutMs: number, check: () => unknown): Promise<void> {
  let failure = '';
  const passes = async (): Promise<boolean> => {
    try {
      await check();
      return true;
    } catch (error) {
      failure = (error as Error).message;
      return false;
    }
  };
  await until(what, passes, { timeoutMs, intervalMs: POLL_MS }).catch((error: Error) => {
    throw new Error(`${error.message}: ${failure}`);
  });
}
