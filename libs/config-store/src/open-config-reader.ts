import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ConsulKv, type ConsulOptions } from '@ringwatch/consul-client';
import type { Logger } from '@ringwatch/kernel';
import { ConfigReader } from './config-reader.ts';
import { RedisCopy } from './redis-copy.ts';

export interface OpenConfigReaderOptions {
  /** Consul, or a config-sync with the embedded store. If absent, it is not followed. */
  readonly consul?: ConsulOptions | undefined;
  /** @deprecated Use `consul: { url }`, which takes precedence. */
  readonly consulUrl?: string | undefined;
  /** The Redis that holds the copy. If absent, it is not followed. */
  readonly redisUrl?: string | undefined;
  /** Folder of the snapshot; created when missing. */
  readonly folder: string;
  readonly logger: Logger;
}

/**
 * Opens and starts a reader over the configured sources. Its `close` also closes the connections. Resolves
 * once any source has been read, or after 5 s. An unavailable source never causes a rejection.
 */
export async function openConfigReader(options: OpenConfigReaderOptions): Promise<ConfigReader> {
  const { consulUrl, redisUrl, folder, logger } = options;
  const consul = options.consul ?? (consulUrl === undefined ? undefined : { url: consulUrl });
  await mkdir(folder, { recursive: true });
  const kv = consul === undefined ? undefined : new ConsulKv(consul);
  const copy = redisUrl === undefined ? undefined : new RedisCopy({ url: redisUrl, logger });
  const reader = new ConfigReader({
    ...(kv !== undefined && { kv }),
    ...(copy !== undefined && { copy }),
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
