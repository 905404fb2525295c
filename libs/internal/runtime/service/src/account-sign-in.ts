/** Turns the tokens of an OIDC sign-in into the account that a session records. */
import {
  claimValues,
  DEFAULT_CLAIM,
  type Account,
  type Claims,
  type IssuerRule,
  type OidcGrant,
} from '@ringwatch/access';
import { Fault } from '@ringwatch/kernel';

/** Verifies a JWT against the access rules. Without an audience, any is accepted. */
type Verify = (token: string, audience?: string) => Promise<Claims>;

const NAME_CLAIMS = ['preferred_username', 'email', 'name', 'sub'];
const NAME_CHARS_MAX = 64;
/** Keeps the sealed session within a browser's limit of 4,096 bytes per cookie. */
const ACCOUNT_BYTES_MAX = 2_500;

/**
 * The role claim is read from the first source that has it: the ID token, the access token (Keycloak's
 * default), or UserInfo. @throws {Fault} if the ID token is invalid.
 */
export async function readAccount(
  grant: OidcGrant,
  [iss, { claim = DEFAULT_CLAIM, roles }]: readonly [string, IssuerRule],
  verify: Verify,
): Promise<Account> {
  const claims = await verify(grant.idToken, grant.clientId);
  const { sub, iat } = claims;
  let given = claimValues(claims, claim);
  if (given.length === 0) {
    const access = await verify(grant.accessToken).catch(() => undefined); // It may be opaque.
    if (access?.sub === sub && access.iss === claims.iss) given = claimValues(access, claim);
  }
  const userInfo = given.length === 0 ? await grant.userInfo(sub) : {};
  if (given.length === 0) given = claimValues(userInfo, claim);
  const [name = sub] = NAME_CLAIMS.flatMap((field) => claimValues({ ...userInfo, ...claims }, field));
  const values = Object.keys(roles).filter((value) => given.includes(value));
  const account = { iss, sub, iat, claim, values, name: name.slice(0, NAME_CHARS_MAX) };
  // The first value decides the role. The others matter only after a rule change.
  while (Buffer.byteLength(JSON.stringify(account)) > ACCOUNT_BYTES_MAX) {
    if (values.length <= 1) {
      const detail = `the account's subject and role exceed the limit of ${ACCOUNT_BYTES_MAX} bytes`;
      throw new Fault('invalid_argument', detail, { reason: 'sign_in_failed' });
    }
    values.pop();
  }
  return account;
}
