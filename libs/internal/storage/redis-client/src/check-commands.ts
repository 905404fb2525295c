/** Checks that a Redis user is allowed to run a set of commands, without running them. */
import { Fault } from '@ringwatch/kernel';
import { isDenied, isElsewhere } from './redis-fault.ts';
import type { RedisCaller } from './server-info.ts';

/** A syntactically valid command with its arguments. */
export type RedisCommand = readonly [name: string, ...args: string[]];

/**
 * Queues `commands` in a MULTI, which the caller must discard by closing the connection. Redis checks the
 * permission of each command when it is queued, and runs none of them.
 * @throws {Fault} `permission_denied`, reason `redis_commands_denied`, listing the denied commands.
 * @throws the error of `redis` if the server is unreachable.
 */
export async function checkCommands(redis: RedisCaller, commands: readonly RedisCommand[]): Promise<void> {
  const denied = await deniedCommands(redis, commands);
  if (denied.size === 0) return;
  const acts = [...denied].map(([act, names]) => `${act}: ${names.join(', ')}`);
  const detail = `the Redis user may not ${acts.join('; ')}`;
  throw new Fault('permission_denied', detail, { reason: 'redis_commands_denied' });
}

/** Returns the names of the denied commands, grouped by the denied action. */
async function deniedCommands(
  redis: RedisCaller,
  commands: readonly RedisCommand[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const denied = new Map<string, string[]>();
  const attempt = async (...[name, ...args]: RedisCommand): Promise<void> => {
    try {
      await redis.call(name, ...args);
    } catch (error) {
      // A cluster node checks permissions before it redirects, so a redirect means that the command is
      // allowed.
      if (isElsewhere(error)) return;
      if (!isDenied(error)) throw error;
      const act = deniedAct(error);
      denied.set(act, [...(denied.get(act) ?? []), name]);
    }
  };
  await attempt('multi');
  if (denied.size > 0) return denied; // Without MULTI, the other commands would run.
  await Promise.all(commands.map((command) => attempt(...command)));
  return denied;
}

/** Distinguishes a denied command from denied access to its keys or channels. */
function deniedAct({ message }: Error): string {
  const [, what] = / access .*(key|channel)/.exec(message) ?? [];
  return what === undefined ? 'run' : `access the ${what}s of`;
}
