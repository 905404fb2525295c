/**
 * What each route of a listener needs, in one table per process, so that it can be reviewed as one: a route
 * that is not in there does not start.
 *
 * Tested by bootstrap.spec.ts, and for all processes by apps/e2e/src/access/access.e2e.spec.ts.
 */
import type { Need, Right } from '@ringwatch/access';
import { assert } from '@ringwatch/kernel';

/**
 * By method and path as it is registered, `GET /hosts/:id`; one that ends in `*` is for all below. `open`
 * needs nothing, and below what is `unknown` each has to be named. Those of gRPC are
 * `CALL /package.Service/Method`, those of Nest's TCP transport `PATTERN /name`, those of a WebSocket
 * `UPGRADE /path` and `FRAME /path/type`. What is for a `member`, with a certificate, no token will do for.
 * Over HTTP a certificate is never the only way: `member or operate`.
 */
export type RouteRights = Readonly<Record<string, GuardedRoute['right'] | 'unknown'>>;

type HttpNeed = Need | 'open' | `member or ${Right}`;

/** A route as it was registered. */
export interface GuardedRoute {
  readonly method: string;
  readonly url: string;
  readonly right: HttpNeed | 'member';
}

/** In the place of a method: see {@link RouteRights}. */
export const CALL = 'CALL';
export const PATTERN = 'PATTERN';
export const UPGRADE = 'UPGRADE';
export const FRAME = 'FRAME';
const OF_ALL: RouteRights = { 'GET /livez': 'open', 'GET /readyz': 'open', 'GET /metrics': 'metrics' };

export class GuardedRoutes {
  readonly #rights: ReadonlyMap<string, RouteRights[string]>;
  readonly #routes = new Map<string, GuardedRoute>();

  constructor(rights: RouteRights) {
    this.#rights = new Map(Object.entries({ ...OF_ALL, ...rights }));
  }

  get all(): readonly GuardedRoute[] {
    return [...this.#routes.values()];
  }

  /** A route was registered; it has to be in the table. */
  add(methods: string | readonly string[], url: string): void {
    for (const method of [methods].flat()) {
      const right = this.#declared(method, url);
      assert(right !== undefined, `${method} ${url} does not say what right it needs`);
      this.#routes.set(`${method} ${url}`, { method, url, right });
    }
  }

  /** What a request needs; where nothing is there, to read, so that it cannot be found out. */
  rightFor(method: string, url: string | undefined): HttpNeed {
    const right = this.#routes.get(`${method} ${url}`)?.right ?? 'read';
    assert(right !== 'member', 'over HTTP a token has to do, too');
    return right;
  }

  /** What a guest needs for a call of gRPC. */
  needOfCall(path: string): Need | 'member' {
    const right = this.#declared(CALL, path);
    return right === undefined || right === 'open' || right === 'member' ? 'member' : needOfToken(right);
  }

  /** What a client needs to open a WebSocket, or to send a frame on it. */
  needOfSocket(method: typeof UPGRADE | typeof FRAME, url: string): Need {
    const right = this.rightFor(method, url);
    assert(right !== 'open', 'a socket is for who is known');
    return needOfToken(right);
  }

  #declared(method: string, url: string): GuardedRoute['right'] | undefined {
    // What answers GET answers HEAD.
    const verb = method === 'HEAD' ? 'GET' : method;
    const exact = this.#rights.get(`${verb} ${url}`);
    if (exact !== undefined && exact !== 'unknown') return exact;
    for (let end = url.lastIndexOf('/'); end >= 0; end = url.lastIndexOf('/', end - 1)) {
      const right = this.#rights.get(`${verb} ${url.slice(0, end + 1)}*`);
      if (right === 'unknown') return undefined;
      if (right !== undefined || end === 0) return right;
    }
    return undefined;
  }
}

/** What a client needs that has no certificate. */
export function needOfToken(right: Exclude<HttpNeed, 'open'>): Need {
  return right.replace(/^member or /, '') as Need;
}
