/**
 * Nest's TCP transport, on which each pattern has to say what it needs, as routes and calls do. Its messages
 * carry no token: a pattern is for members, whose certificates the owner of the listener checks.
 *
 * Tested by pattern-listener.spec.ts.
 */
import { ServerTCP, type TcpOptions } from '@nestjs/microservices';
import { assert } from '@ringwatch/kernel';
import { GuardedRoutes, PATTERN, type GuardedRoute, type RouteRights } from './route-rights.ts';

export class PatternListener extends ServerTCP {
  readonly #routes: GuardedRoutes;

  /** @param rights every pattern that is served has to be in there. */
  constructor(options: Required<TcpOptions>['options'], rights: RouteRights) {
    super(options);
    this.#routes = new GuardedRoutes(rights);
  }

  /** What is served, and what it needs. */
  get routes(): readonly GuardedRoute[] {
    return this.#routes.all;
  }

  /** Called by Nest for each pattern of its controllers, before it listens. */
  override addHandler(...[pattern, ...handler]: Parameters<ServerTCP['addHandler']>): void {
    const url = `/${this.normalizePattern(pattern as string)}`;
    this.#routes.add(PATTERN, url);
    assert(this.#routes.all.at(-1)?.right === 'member', `${PATTERN} ${url} can be for members only`);
    super.addHandler(pattern, ...handler);
  }
}
