/**
 * A certificate identifies one process of one cluster by a URI among its subject alternative names:
 * `ringwatch://{cluster}/{role}/{name}`.
 *
 * Tested by tls-member.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';

export const ROLES = ['broker', 'gateway', 'config-sync', 'agent', 'operator'] as const;
export type Role = (typeof ROLES)[number];

export interface TlsMember {
  readonly cluster: string;
  readonly role: Role;
  readonly name: string;
}

const SCHEME = 'ringwatch://';
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;

/** Returns the member's URI. @throws {Fault} `invalid_argument` for an invalid name or role. */
export function uriOf({ cluster, role, name }: TlsMember): string {
  for (const part of [cluster, name]) {
    if (NAME.test(part)) continue;
    const detail = `invalid name ${JSON.stringify(part)}: use 1 to 63 letters, digits, ".", "_" and "-"`;
    throw new Fault('invalid_argument', detail, { reason: 'bad_member_name' });
  }
  if (ROLES.includes(role)) return `${SCHEME}${cluster}/${role}/${name}`;
  throw new Fault('invalid_argument', `unknown role ${role}: expected one of ${ROLES.join(', ')}`, {
    reason: 'bad_role',
  });
}

/** Returns the host names and IP addresses among the subject alternative names. */
export function addressesIn(subjectAltName: string | undefined): readonly string[] {
  const names = subjectAltName?.split(', ') ?? [];
  return names.flatMap((name) => /^(?:DNS|IP Address):(.+)$/.exec(name)?.slice(1) ?? []);
}

/**
 * @param subjectAltName in Node's format: `DNS:a.example, URI:ringwatch://prod/broker/b1`.
 * @returns the member, or undefined unless the certificate names exactly one.
 */
export function memberIn(subjectAltName: string | undefined): TlsMember | undefined {
  const names = subjectAltName?.split(', ') ?? [];
  const [uri, ...more] = names.filter((name) => name.startsWith(`URI:${SCHEME}`));
  if (uri === undefined || more.length > 0) return undefined;
  const [cluster = '', role, name = '', ...rest] = uri.slice(`URI:${SCHEME}`.length).split('/');
  const isMember = NAME.test(cluster) && NAME.test(name) && rest.length === 0;
  return isMember && ROLES.includes(role as Role) ? { cluster, role: role as Role, name } : undefined;
}
