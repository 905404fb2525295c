/** Combines the document of a bucket with this broker's flags. */
import { resolve } from 'node:path';
import type { BucketDocument, StorageCluster } from '@ringwatch/config-store';
import type { BucketAddress, S3Address } from '@ringwatch/history-blocks';
import { toFault } from '@ringwatch/kernel';
import { storageClusterUrl } from '@ringwatch/metrics-store';
import { MAIN_CLUSTER, ownerOfBucket } from '@ringwatch/partition';

/** Stands in for `--redis-url` with the embedded store. A document replaces its server. */
const URL_WITHOUT_LOGIN = 'redis://localhost';

export interface BucketEnvironment {
  /** Undefined with the embedded store. */
  readonly redisUrl?: string | undefined;
  readonly credentialsDir?: string | undefined;
  readonly s3CredentialSource?: S3Address['credentialSource'];
  readonly s3Variables?: S3Address['variables'];
  readonly storageCluster: (name: string) => StorageCluster | undefined;
}

/** Never throws: an address of the kind `unresolved` names the problem. It may read a credentials file. */
export function resolveBucket(
  name: string,
  document: BucketDocument | undefined,
  environment: BucketEnvironment,
): BucketAddress {
  if (document === undefined) return unresolved(name, `it is not configured; write buckets/${name}`);
  if (document.kind === 'redis') return resolveRedis(name, document.storageCluster, environment);
  const { credentials, ...location } = document;
  const { s3CredentialSource: credentialSource, s3Variables: variables } = environment;
  if (credentials === undefined) return { ...location, name, credentialSource, variables };
  if (environment.credentialsDir === undefined)
    return unresolved(
      name,
      `it names the credentials "${credentials}"; set --credentials-dir or RINGWATCH_CREDENTIALS_DIR`,
    );
  return { ...location, name, credentialsFile: resolve(environment.credentialsDir, credentials) };
}

function resolveRedis(name: string, cluster: string, environment: BucketEnvironment): BucketAddress {
  const { redisUrl, credentialsDir } = environment;
  const document = environment.storageCluster(cluster);
  if (document === undefined && (cluster !== MAIN_CLUSTER || redisUrl === undefined))
    return unresolved(name, `its storage cluster is not configured; write storage-clusters/${cluster}`);
  // A configured bucket has the history of other storage clusters too, which a standby would lack.
  const servers =
    document && (ownerOfBucket(name) === undefined ? { ...document, usesStandby: false } : document);
  try {
    const url = storageClusterUrl(cluster, servers, { url: redisUrl ?? URL_WITHOUT_LOGIN, credentialsDir });
    return { kind: 'redis', name, url, prefix: document?.prefix };
  } catch (error) {
    return unresolved(name, toFault(error).detail);
  }
}

function unresolved(name: string, problem: string): BucketAddress {
  return { kind: 'unresolved', name, problem };
}
