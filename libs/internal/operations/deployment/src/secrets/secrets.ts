/** Creates the secrets that an inventory needs and that do not exist yet. */
import { randomBytes, X509Certificate } from 'node:crypto';
import { formatSessionKeys, SESSION_KEY_BYTES } from '@ringwatch/access';
import type { CertificateTexts } from '@ringwatch/tls';
import type { CertificateSubject } from '@ringwatch/tls/authority';
import { machinesWith, type Inventory } from '../inventory/inventory.ts';
import type { OutputFolder } from '../output-folder.ts';
import { CONSUL_POLICIES, type Server } from '../output/consul-policies.ts';
import { listRedisServices, type RedisUser } from '../output/redis-acl.ts';
import { ensureConsulToken, ensureRedisPassword, type ConsulToken } from './backend-logins.ts';
import { certificateFolderOf, type Holder, type Issuer, type Lifetime } from './certificates.ts';
import { ACCESS_FILE, ensureTokens, tokenFileOf, type TokenRequest } from './tokens.ts';

const SESSION_KEY_ID_BYTES = 6;

export const OPERATOR: Holder = { role: 'operator', name: 'workstation' };
export const OPERATOR_TOKEN = 'operator';

export interface Secrets {
  readonly accessRules: string;
  readonly sessionKeys: string;
  readonly redisPasswords: ReadonlyMap<RedisUser, string>;
  readonly consulTokens: ReadonlyMap<Server, ConsulToken>;
  readonly certificateOf: (holder: Holder) => CertificateTexts;
  /** The earliest expiry of a certificate. */
  readonly certificatesExpireMs: number;
  readonly tokenOf: (name: string) => string;
  readonly warnings: readonly string[];
}

/** The backup job's certificate and token have this name, so that a move to another machine replaces them. */
export function backupNameOf(machine: string): string {
  return `backup-${machine}`;
}

export function listSubjects({ machines, backup }: Inventory): CertificateSubject[] {
  const processes = machines.flatMap(({ name, address, names, hosts, apps }) =>
    Array.from(apps.keys(), (role): CertificateSubject => {
      return role === 'agent' ? { role, name, hosts } : { role, name, addresses: [address, ...names] };
    }),
  );
  const jobs: Holder[] = backup ? [{ role: 'operator', name: backupNameOf(backup.machine) }] : [];
  return [OPERATOR, ...processes, ...jobs];
}

export async function ensureSecrets(
  folder: OutputFolder,
  inventory: Inventory,
  issuer: Issuer,
): Promise<Secrets> {
  const warnings = await ensureTokens(folder, listTokenRequests(inventory));
  const certificates = new Map<string, CertificateTexts>();
  const lifetime = readLifetime(inventory);
  for (const subject of listSubjects(inventory))
    certificates.set(certificateFolderOf(subject), await issuer.ensure(subject, lifetime));
  const expiriesMs = Array.from(certificates.values(), ({ certificate }) =>
    Date.parse(new X509Certificate(certificate).validTo),
  );
  const sessionKeys = await folder.ensureSecret('secrets/session-keys.json', () =>
    formatSessionKeys(randomBytes(SESSION_KEY_ID_BYTES), randomBytes(SESSION_KEY_BYTES)),
  );
  const redisPasswords = new Map<RedisUser, string>();
  for (const user of listRedisServices(inventory).flatMap(({ users }) => users))
    redisPasswords.set(user, await ensureRedisPassword(folder, user));
  const consulTokens = new Map<Server, ConsulToken>();
  for (const server of inventory.consul ? (Object.keys(CONSUL_POLICIES) as Server[]) : [])
    consulTokens.set(server, await ensureConsulToken(folder, `ringwatch-${server}`));
  return {
    accessRules: folder.read(ACCESS_FILE),
    sessionKeys,
    redisPasswords,
    consulTokens,
    certificateOf: (holder) => certificates.get(certificateFolderOf(holder)) as CertificateTexts,
    certificatesExpireMs: Math.min(...expiriesMs),
    tokenOf: (name) => folder.read(tokenFileOf(name)),
    warnings,
  };
}

/** A run renews every certificate that is older than a day. Two runs in a row thus write the same files. */
function readLifetime({ certificateDays: days }: Inventory): Lifetime | undefined {
  if (days === undefined) return undefined;
  return { days, isRenewalDue: (remainingDays) => Math.abs(remainingDays - days) >= 1 };
}

function listTokenRequests(inventory: Inventory): TokenRequest[] {
  const requests: TokenRequest[] = [{ name: OPERATOR_TOKEN, role: 'admin' }];
  for (const { name } of machinesWith(inventory, 'gateway'))
    requests.push({ name: `gateway-${name}`, role: 'ringwatch-gateway' });
  if (inventory.backup)
    requests.push({ name: backupNameOf(inventory.backup.machine), role: 'ringwatch-backup' });
  return requests;
}
