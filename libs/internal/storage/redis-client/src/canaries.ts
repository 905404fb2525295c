/**
 * Canaries are random values that are created when missing. A changed canary means that a server lost its
 * data.
 */
import { randomUUID } from 'node:crypto';
import type { KeyedCommand, RedisClient, RedisReply } from './redis-client.ts';
import { isReconnectReply, isUnavailableReply, isWrongType, redisFault } from './redis-fault.ts';

/**
 * Returns the canary under each of `keys`, and creates the missing ones. A key of the wrong type yields a
 * constant. A missing canary yields '' while the server rejects writes, for example when it is out of memory.
 * @throws {Fault} see `redisFault`.
 */
export async function readCanaries(
  client: Pick<RedisClient, 'send'>,
  keys: readonly string[],
): Promise<readonly string[]> {
  const read = async (): Promise<readonly (string | null)[]> =>
    (await client.send(keys.map((key) => ({ key, name: 'get', args: [key] })))).map(textOf);
  const found = await read();
  const missing = keys.filter((_, i) => found[i] === null);
  if (missing.length === 0) return found as readonly string[];
  const made = missing.map((key): KeyedCommand => {
    return { key, name: 'set', args: [key, randomUUID(), 'NX'] };
  });
  for (const [error] of await client.send(made))
    if (error !== null && !isFull(error)) throw redisFault(error);
  return (await read()).map((text) => text ?? '');
}

function textOf([error, text]: RedisReply): string | null {
  if (error === null) return text as string | null;
  if (isWrongType(error)) return 'another kind';
  throw redisFault(error);
}

function isFull({ message }: Error): boolean {
  return isUnavailableReply(message) && !isReconnectReply(message);
}
