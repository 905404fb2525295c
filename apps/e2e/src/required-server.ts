import type { Missing, Server, ServerGroup } from '../../../tools/services/index.mjs';

/** @throws with the reason if the server's program is missing. */
export async function required<S extends Server | ServerGroup>(starting: Promise<S | Missing>): Promise<S> {
  const server = await starting;
  if (server.reason !== undefined) throw new Error(server.reason);
  return server;
}
