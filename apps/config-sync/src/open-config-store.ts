import { join } from 'node:path';
import { checkRuleDocument } from '@ringwatch/alerting';
import { ConfigStore, RedisCopy } from '@ringwatch/config-store';
import { ConsulKv, EmbeddedConsul, type KvStore } from '@ringwatch/consul-client';
import { checkDashboard } from '@ringwatch/dashboards/schema';
import type { Logger } from '@ringwatch/kernel';
import { parseSelector } from '@ringwatch/promql';
import type { ConsulLogin } from '@ringwatch/service';
import type { Certificates } from '@ringwatch/tls';
import { ClusterVersion } from './cluster-version.ts';
import type { ConfigSyncConfig } from './config.ts';

/** The store and its underlying resources. */
export interface OpenConfigStore {
  readonly store: ConfigStore;
  /** The source of truth. */
  readonly kv: KvStore;
  /** The embedded source of truth, if Consul is not used. */
  readonly embedded: EmbeddedConsul | undefined;
  close(): Promise<void>;
}

/**
 * Opens the configured stores. An unreachable store is retried, never replaced by a fallback.
 * @throws {Fault} `failed_precondition` or `data_loss` if the embedded store cannot be opened.
 */
export async function openConfigStore(
  { redisUrl, dataDir, brokers }: ConfigSyncConfig,
  login: ConsulLogin | undefined,
  logger: Logger,
  certificates: Certificates | undefined,
): Promise<OpenConfigStore> {
  const consul = login === undefined ? undefined : new ConsulKv(login);
  const embedded =
    consul === undefined ? await EmbeddedConsul.open({ path: join(dataDir, 'kv') }) : undefined;
  const kv = consul ?? (embedded as EmbeddedConsul);
  const copy = redisUrl === undefined ? undefined : new RedisCopy({ url: redisUrl, logger });
  const snapshotPath = join(dataDir, 'snapshot');
  const version = new ClusterVersion({ brokers, consul: login, embedded, certificates });
  const alertRules = {
    check: checkRuleDocument,
    isFinalised: () => version.has('extendedDocuments'),
    hasRuleFiles: () => version.has('ruleFiles'),
    hasDropRules: () => version.has('dropRules'),
    hasBuckets: () => version.has('buckets'),
    checkSelector: parseSelector,
  };
  const store = new ConfigStore({
    kv,
    snapshotPath,
    logger,
    alertRules,
    checkDashboard,
    ...(copy === undefined ? {} : { copy }),
  });
  return {
    store,
    kv,
    embedded,
    close: async () => {
      await store.close();
      copy?.close();
      consul?.close();
      await embedded?.close();
    },
  };
}
