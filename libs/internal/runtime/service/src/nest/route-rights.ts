/**
 * The rights table of a listener. It combines the rights that controllers declare with `@Route` and the
 * process's {@link RouteRights}. A route that has neither prevents startup.
 *
 * Tested by bootstrap.isolated.spec.ts, and for all processes by
 * apps/e2e/src/access/access.e2e.spec.ts.
 */
import type { Need, Right } from '@ringwatch/access';
import { assert } from '@ringwatch/kernel';

/**
 * Maps a method and registered path, such as `GET /hosts/:id`, to the required right. A trailing `*` covers
 * all paths below it. Other transports use `CALL /package.Service/Method` (gRPC), `PATTERN /name` (Nest TCP),
 * and `UPGRADE /path` and `FRAME /path/type` (WebSocket).
 *
 * - `open` requires nothing.
 * - `unknown` cancels outer wildcards, so each route below it needs its own entry.
 * - `member` requires a cluster certificate. HTTP routes must also allow a token, as in `member or operate`.
 */
export type RouteRights = Readonly<Record<string, GuardedRoute['right'] | 'unknown'>>;

type HttpNeed = Need | 'open' | `member or ${Right}`;

/** A route as it was registered. */
export interface GuardedRoute {
  readonly method: string;
  readonly url: string;
  readonly right: HttpNeed | 'member';
}

/** Pseudo-methods for transports other than HTTP: see {@link RouteRights}. */
export const CALL = 'CALL';
export const PATTERN = 'PATTERN';
export const UPGRADE = 'UPGRADE';
export const FRAME = 'FRAME';
const HEALTH_RIGHTS: RouteRights = { 'GET /livez': 'open', 'GET /readyz': 'open', 'GET /metrics': 'metrics' };

export class GuardedRoutes {
  readonly #rights: ReadonlyMap<string, RouteRights[string]>;
  readonly #routes = new Map<string, GuardedRoute>();

  constructor(rights: RouteRights) {
    this.#rights = new Map(Object.entries({ ...HEALTH_RIGHTS, ...rights }));
  }

  get all(): readonly GuardedRoute[] {
    return [...this.#routes.values()];
  }

  /** Records a registered route, which must be in the table unless it has its own right. */
  add(methods: string | readonly string[], url: string, ownRight?: GuardedRoute['right']): void {
    for (const method of [methods].flat()) {
      const right = ownRight ?? this.#declared(method, url);
      assert(right !== undefined, `${method} ${url} declares no required right`);
      this.#routes.set(`${method} ${url}`, { method, url, right });
    }
  }

  /**
   * Returns the required right. An unknown route requires `read`, so anonymous clients cannot probe paths.
   */
  rightFor(method: string, url: string | undefined): HttpNeed {
    const right = this.#routes.get(`${method} ${url}`)?.right ?? 'read';
    assert(right !== 'member', 'an HTTP route must also accept a token');
    return right;
  }

  /** Returns the right that a token client needs for a gRPC method. */
  needOfCall(path: string): Need | 'member' {
    const right = this.#declared(CALL, path);
    return right === undefined || right === 'open' || right === 'member' ? 'member' : needOfToken(right);
  }

  /** Returns the right needed to open a WebSocket or to send a frame on it. */
  needOfSocket(method: typeof UPGRADE | typeof FRAME, url: string): Need {
    const right = this.rightFor(method, url);
    assert(right !== 'open', 'a WebSocket requires authentication');
    return needOfToken(right);
  }

  #declared(method: string, url: string): GuardedRoute['right'] | undefined {
    // HEAD requires the same right as GET.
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

/** Returns the right that a client without a certificate needs. */
export function needOfToken(right: Exclude<HttpNeed, 'open'>): Need {
  return right.replace(/^member or /, '') as Need;
}
