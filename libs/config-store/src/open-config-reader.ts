import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ConsulKv, type ConsulOptions } from '@ringwatch/consul-client';
import { silentLogger, type Logger } from '@ringwatch/kernel';
import { ConfigReader } from './config-reader.ts';
import type { Family } from './families.ts';
import { RedisCopy } from './redis-copy.ts';
import { RINGWATCH } from './ringwatch-namespace.ts';

export interface OpenConfigReaderOptions {
  /** Consul, or a config-sync with the embedded store. If absent, it is not followed. */
  readonly consul?: ConsulOptions | undefined;
  /** The Redis that holds the copy. If absent, it is not followed. */
  readonly redisUrl?: string | undefined;
  /** The families to follow. Default: ringwatch's own, which excludes the query families. */
  readonly families?: readonly Family[] | undefined;
  /** Folder of the snapshot; created when missing. */
  readonly folder: string;
  readonly logger?: Logger;
}

/**
 * Opens and starts a reader over the configured sources. Its `close` also closes the connections. Resolves
 * once any source has been read, or after 5 s. An unavailable source never causes a rejection.
 */
export async function openConfigReader(options: OpenConfigReaderOptions): Promise<ConfigReader> {
  const { consul, redisUrl, folder, families, logger = silentLogger } = options;
  for (const family of families ?? []) RINGWATCH.checkFamily(family); // Before any connection is opened.
  await mkdir(folder, { recursive: true });
  const kv = consul === undefined ? undefined : new ConsulKv(consul);
  const copy = redisUrl === undefined ? undefined : new RedisCopy({ url: redisUrl, logger });
  const reader = new ConfigReader({
    ...(kv !== undefined && { kv }),
    ...(copy !== undefined && { copy }),
    families,
    snapshotPath: join(folder, 'config.json'),
    onClosed: () => {
      kv?.close();
      copy?.close();
    },
    logger,
  });
  if (consul !== undefined || redisUrl !== undefined) await reader.start();
  return reader;
}
