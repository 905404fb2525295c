/** The credentials of the launcher's Redis and Consul. They reach a process only in files. */
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makePrivateFolder, replaceFile } from '@ringwatch/kernel/system';
import { quoteShell } from '@ringwatch/kernel/text';

/** Consul's tokens must be UUIDs, and Redis' configuration needs no quotes for one. */
const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

export interface ServiceSecret {
  readonly file: string;
  readonly value: string;
}

export interface ServiceSecrets {
  readonly redis: ServiceSecret;
  readonly consul: ServiceSecret;
}

/** Creates the missing files. Both servers accept a new secret with their existing data. */
export async function ensureServiceSecrets(data: string): Promise<ServiceSecrets> {
  return {
    redis: await ensureSecret(join(data, 'secrets', 'redis.password')),
    consul: await ensureSecret(join(data, 'secrets', 'consul.token')),
  };
}

/** The line names the files, because the launcher's output may end in a log. */
export function formatExportLine({ redis, consul }: ServiceSecrets): string {
  const read = ({ file }: ServiceSecret): string => `"$(cat ${quoteShell(file)})"`;
  return `export REDISCLI_AUTH=${read(redis)} CONSUL_HTTP_TOKEN=${read(consul)}`;
}

async function ensureSecret(file: string): Promise<ServiceSecret> {
  makePrivateFolder(dirname(file));
  if (!existsSync(file)) await replaceFile(file, `${randomUUID()}\n`);
  const value = readFileSync(file, 'utf8').trim();
  if (UUID.test(value)) return { file, value };
  throw new Error(`cannot read ${file}: expected a UUID in lower case. Delete the file to get a new secret.`);
}
