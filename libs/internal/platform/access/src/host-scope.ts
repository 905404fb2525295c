import { compileGlob, Fault, isSystemHost } from '@ringwatch/kernel';

/** Maximum patterns in one scope. Every pattern is tested against every host. */
export const PATTERNS_MAX = 64;

/** The hosts that a right covers, as glob patterns over host ids. */
export class HostScope {
  static readonly ALL = new HostScope(['*']);
  /** Sorted, distinct patterns such as `web-*`. A single `*` covers all hosts. */
  readonly patterns: readonly string[];
  readonly #matchers: readonly ((hostId: string) => boolean)[];
  readonly #credential: string;

  /** @param credential the source of the scope, which faults name. */
  constructor(patterns: readonly string[], credential: 'token' | 'certificate' = 'token') {
    this.#credential = credential;
    this.patterns = patterns.includes('*') ? ['*'] : [...new Set(patterns)].sort();
    this.#matchers = this.patterns.map(compileGlob);
  }

  get isAll(): boolean {
    return this.patterns[0] === '*';
  }

  /** A map key that is equal for scopes with equal patterns. */
  get key(): string {
    return JSON.stringify(this.patterns);
  }

  /** Only the scope of all hosts covers system hosts, even if another pattern matches their ids. */
  has(hostId: string): boolean {
    if (isSystemHost(hostId)) return this.isAll;
    return this.#matchers.some((matches) => matches(hostId));
  }

  /** Returns `permission_denied` (`host_not_permitted`) for a host outside the scope, existing or not. */
  faultOf(hostId: string): Fault | undefined {
    if (this.has(hostId)) return undefined;
    const detail = `your ${this.#credential} is for the hosts ${this.patterns.join(', ')} only`;
    return new Fault('permission_denied', detail, { reason: 'host_not_permitted' });
  }

  /** @throws {Fault} the result of {@link faultOf}, if the host is outside the scope. */
  check(hostId: string): void {
    const fault = this.faultOf(hostId);
    if (fault !== undefined) throw fault;
  }
}
