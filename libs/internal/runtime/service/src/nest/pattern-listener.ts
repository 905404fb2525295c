/**
 * Nest's TCP transport, where each pattern must declare its right, as routes and calls do. Messages carry no
 * token, so patterns are for members only, and the listener's owner must verify their certificates.
 *
 * Tested by pattern-listener.spec.ts.
 */
import type { Socket } from 'node:net';
import { ServerTCP, type TcpOptions } from '@nestjs/microservices';
import { assert } from '@ringwatch/kernel';
import { isPeerReset } from './peer-reset.ts';
import { GuardedRoutes, PATTERN, type GuardedRoute, type RouteRights } from './route-rights.ts';

/** The server only responds, so without keepalive it would keep the socket of a vanished client forever. */
const KEEP_ALIVE_MS = 10_000;

export class PatternListener extends ServerTCP {
  readonly #routes: GuardedRoutes;

  /** @param rights must cover every pattern that is served. */
  constructor(options: Required<TcpOptions>['options'], rights: RouteRights) {
    super(options);
    this.#routes = new GuardedRoutes(rights);
  }

  /** The served patterns, with the right that each requires. */
  get routes(): readonly GuardedRoute[] {
    return this.#routes.all;
  }

  /** Nest's last error listener logs every error as an invalid message, so resets are kept from it. */
  override bindHandler(socket: Socket): void {
    super.bindHandler(socket);
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    const logError = socket.listeners('error').at(-1) as (error: Error) => void;
    socket.off('error', logError);
    socket.on('error', (error) => {
      if (!isPeerReset(error)) logError(error);
    });
  }

  /** Called by Nest for each pattern of its controllers, before it listens. */
  override addHandler(...[pattern, ...handler]: Parameters<ServerTCP['addHandler']>): void {
    const url = `/${this.normalizePattern(pattern as string)}`;
    this.#routes.add(PATTERN, url);
    assert(this.#routes.all.at(-1)?.right === 'member', `${PATTERN} ${url} can be for members only`);
    super.addHandler(pattern, ...handler);
  }
}
