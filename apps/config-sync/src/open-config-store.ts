import { join } from 'node:path';
import { ConfigStore, RedisCopy } from '@ringwatch/config-store';
import { ConsulKv, EmbeddedConsul } from '@ringwatch/consul-client';
import type { Logger } from '@ringwatch/kernel';
import type { ConsulLogin } from '@ringwatch/service';
import type { ConfigSyncConfig } from './config.ts';

/** The store with what it runs on. */
export interface OpenConfigStore {
  readonly store: ConfigStore;
  /** The authority, when it is ours. */
  readonly embedded: EmbeddedConsul | undefined;
  close(): Promise<void>;
}

/**
 * Opens the stores that the configuration names. A named one that is unreachable is waited for, never
 * replaced.
 * @throws {Fault} `failed_precondition` or `data_loss` when the embedded store cannot be opened.
 */
export async function openConfigStore(
  { redisUrl, dataDir }: ConfigSyncConfig,
  login: ConsulLogin | undefined,
  logger: Logger,
): Promise<OpenConfigStore> {
  const consul = login === undefined ? undefined : new ConsulKv(login);
  const embedded =
    consul === undefined ? await EmbeddedConsul.open({ path: join(dataDir, 'kv') }) : undefined;
  const kv = consul ?? (embedded as EmbeddedConsul);
  const copy = redisUrl === undefined ? undefined : new RedisCopy({ url: redisUrl, logger });
  const snapshotPath = join(dataDir, 'snapshot');
  const store = new ConfigStore({ kv, snapshotPath, logger, ...(copy === undefined ? {} : { copy }) });
  return {
    store,
    embedded,
    close: async () => {
      await store.close();
      copy?.close();
      consul?.close();
      await embedded?.close();
    },
  };
}
