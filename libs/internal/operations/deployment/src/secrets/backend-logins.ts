/** The logins for Redis and Consul. All processes of one app share a login. */
import { randomBytes, randomUUID } from 'node:crypto';
import { Fault } from '@ringwatch/kernel';
import type { OutputFolder } from '../output-folder.ts';

const PASSWORD_BYTES = 32;

export interface ConsulToken {
  readonly accessorId: string;
  readonly secretId: string;
}

export async function ensureRedisPassword(folder: OutputFolder, user: string): Promise<string> {
  const path = `secrets/redis/${user}.password`;
  const text = await folder.ensureSecret(
    path,
    () => `${randomBytes(PASSWORD_BYTES).toString('base64url')}\n`,
  );
  if (text.trim() === '') throw toCorruptFault(folder, path, 'a password');
  return text.trim();
}

/** Consul accepts the ids of a new token from its creator, so the token can be deployed before it exists. */
export async function ensureConsulToken(folder: OutputFolder, name: string): Promise<ConsulToken> {
  const path = `secrets/consul/${name}.token`;
  const text = await folder.ensureSecret(path, () => `${randomUUID()} ${randomUUID()}\n`);
  const [, accessorId, secretId] = /^([\da-f-]{36})\s+([\da-f-]{36})$/.exec(text.trim()) ?? [];
  if (accessorId === undefined || secretId === undefined)
    throw toCorruptFault(folder, path, 'an accessor id and a secret id');
  return { accessorId, secretId };
}

function toCorruptFault(folder: OutputFolder, path: string, expected: string): Fault {
  const remedy = 'restore the file, or delete it to get a new secret';
  return new Fault(
    'failed_precondition',
    `cannot read ${folder.resolve(path)}: expected ${expected}; ${remedy}`,
  );
}
