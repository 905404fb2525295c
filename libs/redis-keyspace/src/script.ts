/**
 * A Lua script. Redis runs scripts atomically, so they are the transactions of this keyspace. When it is out
 * of memory, Redis rejects a writing script as a whole, whereas a pipeline could be applied in part.
 *
 * A script touches only the keys that it declares, so that Redis Cluster and ACLs can check it
 * (scripts.spec.ts). Each script's module also builds its arguments and decodes its reply.
 */
export interface Script {
  /** Name for logs and for clients that register scripts. */
  readonly name: string;
  readonly lua: string;
}

/** The keys and arguments of one call, in the order of `EVAL script numkeys key… arg…`. */
export interface ScriptCall {
  readonly keys: readonly string[];
  readonly args: readonly (string | Buffer)[];
}
