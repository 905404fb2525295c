/** Prepares the value of `--listen` for binding. */
import { lookup } from 'node:dns/promises';
import { sleep, stripBrackets, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { listOwnAddresses } from '@ringwatch/kernel/system';

const LOOKUP_RETRY_MS = 1_000;
const LOOKUPS_PER_WARNING = 30;

/** Removes brackets. `::` means all addresses, so it becomes 0.0.0.0 on a machine without IPv6. */
export function toBindableHost(
  listen: string,
  listAddresses: () => readonly { readonly family: string }[] = listOwnAddresses,
): string {
  const host = stripBrackets(listen);
  if (host !== '::') return host;
  return listAddresses().some(({ family }) => family === 'IPv6') ? host : '0.0.0.0';
}

/** False for an IP address, and for text that can never resolve, such as `host:port` or 10.0.0.256. */
export function isDnsName(text: string): boolean {
  return /^[\w.-]+$/.test(text) && /[a-z]/i.test(text);
}

interface NameWaitOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  readonly resolve?: (name: string) => Promise<unknown>;
}

/**
 * Waits until a host name resolves or `signal` aborts, because DNS may learn of a machine after its processes
 * have started.
 */
export async function waitUntilResolvable(listen: string, options: NameWaitOptions): Promise<void> {
  const { clock, logger, signal, resolve = lookup } = options;
  for (let attempt = 0; !signal.aborted; attempt++) {
    try {
      await resolve(listen);
      return;
    } catch (error) {
      const { detail } = toFault(error);
      if (attempt % LOOKUPS_PER_WARNING === 0)
        logger.warn({ listen, detail }, 'cannot resolve the name in --listen (RINGWATCH_LISTEN); retrying');
    }
    await sleep(clock, LOOKUP_RETRY_MS, signal);
  }
}
