/** The part of Node's HTTP `Agent` that holds idle connections. Each key starts with `host:port:`. */
export interface SocketPool {
  readonly freeSockets: Readonly<Record<string, readonly { destroy(): unknown }[] | undefined>>;
}

/**
 * Closes the idle connections of a pool after a request has stalled. The same network fault has probably hit
 * them all, and each would otherwise cost a timeout. A new connection also resolves the host name again.
 * @param server limits the call to one `host:port`, without brackets. Default: all servers.
 */
export function closeIdleSockets(pool: SocketPool, server?: string): void {
  for (const [key, sockets = []] of Object.entries(pool.freeSockets)) {
    if (server !== undefined && !key.startsWith(`${server}:`)) continue;
    for (const socket of sockets) socket.destroy();
  }
}
