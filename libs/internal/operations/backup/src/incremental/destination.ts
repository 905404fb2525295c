/** Opens the folder or the S3 URL of incremental backups. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { openBucket, type BucketAddress, type S3Address } from '@ringwatch/history-blocks';
import { makePrivateFolder, systemClock } from '@ringwatch/kernel/system';
import { EXIT, Failure } from '@ringwatch/operator-client';
import { Repository } from './repository.ts';

const URL_SCHEME = /^[a-z][a-z\d]+:\/\//i;
const S3_URL = /^s3:\/\/([\w.-]+)(?:\/(.*))?$/i;

export interface S3Flags {
  readonly s3Endpoint?: string;
  readonly s3Region?: string;
  readonly s3CredentialsFile?: string;
  readonly s3CredentialSource?: S3Address['credentialSource'];
  readonly s3Addressing?: 'path' | 'virtual-host';
  /** The `AWS_*` variables, which apply without a credentials file. */
  readonly s3Variables?: Readonly<Record<string, string | undefined>>;
}

/** Whether a destination is for incremental backups, even if none has finished. */
export function isIncremental(destination: string): boolean {
  if (existsSync(join(destination, 'backup.json'))) return false;
  return (
    URL_SCHEME.test(destination) || ['manifests', 'parts'].some((name) => existsSync(join(destination, name)))
  );
}

/** Returns the canonical form, which names the destination's schedule. */
export function nameDestination(destination: string): string {
  return URL_SCHEME.test(destination) ? destination.replace(/\/+$/, '') : resolve(destination);
}

export async function withRepository<T>(
  destination: string,
  flags: S3Flags,
  use: (repository: Repository) => Promise<T>,
): Promise<T> {
  const name = nameDestination(destination);
  const bucket = openBucket(toAddress(name, flags));
  try {
    return await use(new Repository(bucket, name, systemClock));
  } finally {
    await bucket.close?.();
  }
}

/** Closes a destination on a disk to other users, including its earlier backups. */
export function protectDestination({ name }: Repository): void {
  if (URL_SCHEME.test(name)) return;
  try {
    makePrivateFolder(name, ['blocks', 'leases', 'manifests', 'parts']);
  } catch (error) {
    throw new Failure(`cannot back up to ${name}: ${(error as Error).message}`);
  }
}

function toAddress(name: string, flags: S3Flags): BucketAddress {
  if (!URL_SCHEME.test(name)) {
    if (!existsSync(join(name, 'backup.json'))) return { kind: 'folder', path: name };
    throw new Failure(`${name} has a plain backup; incremental backups need another folder`, EXIT.usage);
  }
  const [, bucket, prefix] = S3_URL.exec(name) ?? [];
  if (bucket === undefined)
    throw new Failure('the destination must be a folder or s3://BUCKET/PREFIX', EXIT.usage);
  if (!flags.s3Endpoint)
    throw new Failure(`cannot open ${name} without its server; pass --s3-endpoint URL`, EXIT.usage);
  return {
    kind: 's3',
    name,
    endpoint: flags.s3Endpoint,
    bucket,
    prefix,
    region: flags.s3Region,
    addressing: flags.s3Addressing,
    credentialsFile: flags.s3CredentialsFile,
    credentialSource: flags.s3CredentialSource,
    variables: flags.s3Variables,
  };
}
