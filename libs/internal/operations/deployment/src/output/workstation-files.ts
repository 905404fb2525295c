/** The files that stay on the workstation: its variables, and the scripts that apply the deployment. */
import { quoteShell } from '@ringwatch/kernel/internal/text';
import type { Consul, Files, Inventory, Redis } from '../inventory/inventory.ts';
import type { OutputFolder } from '../output-folder.ts';
import { certificateFolderOf } from '../secrets/certificates.ts';
import { OPERATOR, OPERATOR_TOKEN, type Secrets } from '../secrets/secrets.ts';
import { tokenFileOf } from '../secrets/tokens.ts';
import { listClientVariables } from './addresses.ts';
import { CONSUL_POLICIES } from './consul-policies.ts';
import { GENERATED, toLines } from './quote.ts';
import { CLUSTER_ACL, formatAclCommand } from './redis-acl.ts';
import type { Release } from './release.ts';

export function createWorkstationFiles(
  inventory: Inventory,
  secrets: Secrets,
  release: Release,
  folder: OutputFolder,
): Files {
  const { machines, redis, consul } = inventory;
  const variables = {
    ...listClientVariables(inventory),
    RINGWATCH_CERTIFICATES: folder.resolve(certificateFolderOf(OPERATOR)),
    RINGWATCH_TOKEN_FILE: folder.resolve(tokenFileOf(OPERATOR_TOKEN)),
  };
  const exports = Object.entries(variables).map(([name, value]) => `export ${name}=${quoteShell(value)}`);
  return new Map([
    ['workstation.env', toLines([GENERATED, ...exports])],
    ['machines.txt', toLines(machines.map(({ name, ssh }) => `${name} ${ssh}`))],
    ['push.sh', release.readScript('push.sh')],
    ...(redis ? createRedisFiles(redis, secrets, release) : []),
    ...(consul ? createConsulFiles(consul, secrets, release) : []),
  ]);
}

function createRedisFiles({ address }: Redis, secrets: Secrets, release: Release): Files {
  const commands = Array.from(secrets.redisPasswords, ([user, password]) => formatAclCommand(user, password));
  if (address.mode === 'cluster') commands.push(CLUSTER_ACL);
  return new Map([
    ['redis/acl.txt', toLines(commands)],
    ['redis/apply.sh', release.readScript('apply-redis.sh')],
  ]);
}

/** The JSON files are request bodies of Consul's ACL API. */
function createConsulFiles({ urls, ca }: Consul, secrets: Secrets, release: Release): Files {
  const toJson = (body: object): string => `${JSON.stringify(body, undefined, 2)}\n`;
  const files = new Map<string, string | Buffer>([
    ['consul/url.txt', toLines(urls.slice(0, 1))],
    ['consul/apply.sh', release.readScript('apply-consul.sh')],
  ]);
  if (ca !== undefined) files.set('consul/ca.pem', ca);
  for (const [server, { accessorId, secretId }] of secrets.consulTokens) {
    const name = `ringwatch-${server}`;
    const token = {
      AccessorID: accessorId,
      SecretID: secretId,
      Description: name,
      Policies: [{ Name: name }],
    };
    files.set(`consul/${name}.policy.json`, toJson({ Name: name, Rules: toLines(CONSUL_POLICIES[server]) }));
    files.set(`consul/${name}.token.json`, toJson(token));
  }
  return files;
}
