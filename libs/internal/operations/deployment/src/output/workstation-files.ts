/** The files that stay on the workstation: its variables, and the scripts that apply the deployment. */
import { quoteShell } from '@ringwatch/kernel/text';
import type { Consul, Files, Inventory } from '../inventory/inventory.ts';
import type { OutputFolder } from '../output-folder.ts';
import { certificateFolderOf } from '../secrets/certificates.ts';
import { OPERATOR, OPERATOR_TOKEN, type Secrets } from '../secrets/secrets.ts';
import { tokenFileOf } from '../secrets/tokens.ts';
import { listClientVariables } from './addresses.ts';
import { CONSUL_POLICIES } from './consul-policies.ts';
import { GENERATED, toLines } from './quote.ts';
import {
  formatAclCommand,
  formatClusterAclCommand,
  listRedisServices,
  type RedisService,
} from './redis-acl.ts';
import type { Release } from './release.ts';

export function createWorkstationFiles(
  inventory: Inventory,
  secrets: Secrets,
  release: Release,
  folder: OutputFolder,
): Files {
  const { machines, consul } = inventory;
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
    ...listRedisServices(inventory).flatMap((service) => [...createRedisFiles(service, secrets, release)]),
    ...(consul ? createConsulFiles(consul, secrets, release) : []),
  ]);
}

function createRedisFiles({ name, redis, users }: RedisService, secrets: Secrets, release: Release): Files {
  const commands = users.map((user) => formatAclCommand(user, secrets.redisPasswords.get(user) as string));
  if (redis.address.mode === 'cluster') commands.push(...users.map(formatClusterAclCommand));
  return new Map([
    [`${name}/acl.txt`, toLines(commands)],
    [`${name}/apply.sh`, release.readScript('apply-redis.sh')],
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
