import { join } from 'node:path';
import { checkRuleDocument } from '@ringwatch/alerting';
import { ConfigStore, RedisCopy } from '@ringwatch/config-store';
import { RecoverySources } from '@ringwatch/config-store/internal';
import { checkDashboard } from '@ringwatch/dashboards/schema';
import type { Logger } from '@ringwatch/kernel';
import { parseSelector } from '@ringwatch/promql';
import { refusePartMatchers } from '@ringwatch/samples';
import type { ConsulLogin } from '@ringwatch/service';
import type { ConfigSyncConfig } from './config.ts';
import { openSourceOfTruth, type OpenSourceOfTruth } from './open-source-of-truth.ts';

/** The store and its underlying resources. */
export interface OpenConfigStore extends OpenSourceOfTruth {
  readonly store: ConfigStore;
  readonly recovery: RecoverySources;
}

/**
 * Opens the configured stores. An unreachable store is retried, never replaced by a fallback.
 * @throws {Fault} `failed_precondition` or `data_loss` if the embedded store cannot be opened.
 */
export async function openConfigStore(
  { redisUrl, dataDir }: ConfigSyncConfig,
  login: ConsulLogin | undefined,
  logger: Logger,
): Promise<OpenConfigStore> {
  const snapshotPath = join(dataDir, 'snapshot');
  const source = await openSourceOfTruth({ dataDir, snapshotPath, login, logger });
  const { kv, carryOver, sourceRecord } = source;
  const copy = redisUrl === undefined ? undefined : new RedisCopy({ url: redisUrl, logger });
  const alertRules = {
    check: checkRuleDocument,
    checkSelector: (selector: string) => refusePartMatchers(parseSelector(selector)),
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
    ...source,
    store,
    recovery: new RecoverySources({ kv, copy, reader: store.reader, carryOver, sourceRecord }),
    close: async () => {
      await store.close();
      copy?.close();
      await source.close();
    },
  };
}
