/** The rights of local clients without a token: the owner has all, and other users may read and send. */
import { HostScope } from './host-scope.ts';
import { RIGHTS, type Need, type Right } from './rights.ts';

const ALL_RIGHTS: ReadonlySet<Right> = new Set(RIGHTS);
const OPEN_RIGHTS: ReadonlySet<Right> = new Set(['report', 'read', 'metrics']);
const ALL_FAMILIES: ReadonlySet<string> = new Set(['*']);
const NO_FAMILY: ReadonlySet<string> = new Set();

/** The `Identity` of such a client. */
export class LocalIdentity {
  readonly isAnonymous = true;
  readonly id = 'anonymous';
  readonly name = 'anonymous';
  readonly role = 'local';
  readonly reports = HostScope.ALL;
  readonly reads = HostScope.ALL;
  readonly limits = {};

  /** @param isOwner is called only when a right depends on it, because its first call is expensive. */
  constructor(private readonly isOwner: () => boolean) {}

  get rights(): ReadonlySet<Right> {
    return this.isOwner() ? ALL_RIGHTS : OPEN_RIGHTS;
  }

  get configures(): ReadonlySet<string> {
    return this.isOwner() ? ALL_FAMILIES : NO_FAMILY;
  }
}

export function isOpenToLocalUsers(need: Need): boolean {
  return need === 'read:*' || OPEN_RIGHTS.has(need as Right);
}

/** The refusal of a right that only the owner has. */
export function describeOwnerRight(need: Need): string {
  return (
    `the right "${need}" belongs to the user who runs ringwatch, on a direct loopback connection. ` +
    'Anyone else needs the token in secrets/tokens/operator.token of the data folder: sign in with it ' +
    'on the page, pass it with --token-file (RINGWATCH_TOKEN_FILE), or send it as a Bearer token'
  );
}
