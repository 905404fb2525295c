/** Opens a store or a reader from addresses. Each owns its connections, which its `close` ends. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ConsulKv, type ConsulOptions } from '@ringwatch/consul-client';
import { Fault, silentLogger, type Logger } from '@ringwatch/kernel';
import { ConfigReader } from './config-reader.ts';
import { ConfigStore } from './config-store.ts';
import type { FamilyOf, FamilySchemas } from './family-schema.ts';
import type { Namespace } from './namespace.ts';
import { RedisCopy } from './redis-copy.ts';
import { RINGWATCH, type NamespaceOption, type RingwatchSchemas } from './ringwatch-namespace.ts';

interface CommonOptions {
  /** The Redis that holds the copy. If absent, only Consul is used. */
  readonly redisUrl?: string | undefined;
  /** Folder of the snapshot; created when missing. */
  readonly folder: string;
  readonly logger?: Logger;
}

export interface OpenConfigReaderOptions<S extends FamilySchemas = RingwatchSchemas>
  extends CommonOptions, NamespaceOption<S> {
  /** Consul, or a config-sync with the embedded store. If absent, it is not followed. */
  readonly consul?: ConsulOptions | undefined;
  /** The families to follow. Default: all, except ringwatch's query families and dashboards. */
  readonly families?: readonly NoInfer<FamilyOf<S>>[] | undefined;
}

export interface OpenConfigStoreOptions<S extends FamilySchemas = FamilySchemas> extends CommonOptions {
  /** The result of `defineNamespace`. */
  readonly namespace: Namespace<S>;
  readonly consul: ConsulOptions;
}

/**
 * Opens and starts a reader over the configured sources. Resolves once any source has been read, or after
 * 5 s. An unavailable source never causes a rejection.
 */
export async function openConfigReader<S extends FamilySchemas = RingwatchSchemas>(
  options: OpenConfigReaderOptions<S>,
): Promise<ConfigReader<S>> {
  const { consul, redisUrl, families } = options;
  const namespace: Namespace = options.namespace ?? RINGWATCH;
  for (const family of families ?? []) namespace.checkFamily(family); // Before any connection is opened.
  const kv = consul === undefined ? undefined : new ConsulKv(consul);
  const resources = await openResources(namespace, kv, options);
  const reader = new ConfigReader({
    ...resources,
    ...(kv && { kv }),
    namespace: options.namespace,
    families,
  });
  if (consul !== undefined || redisUrl !== undefined) await reader.start();
  return reader;
}

/** Like {@link openConfigReader}, for a store, which also writes documents and repairs the Redis copy. */
export async function openConfigStore<S extends FamilySchemas>(
  options: OpenConfigStoreOptions<S>,
): Promise<ConfigStore<S>> {
  const { namespace, consul } = options;
  checkStoreOptions(options);
  const kv = new ConsulKv(consul);
  const store = new ConfigStore({ ...(await openResources(namespace, kv, options)), kv, namespace });
  await store.start();
  return store;
}

/** Without a namespace, a JavaScript program would write to the configuration of a running ringwatch. */
function checkStoreOptions(options: OpenConfigStoreOptions): void {
  const absent = (['namespace', 'consul', 'folder'] as const).find((name) => options[name] === undefined);
  if (absent === undefined) return;
  const detail = `cannot open a configuration store without the option ${absent}; it is required`;
  throw new Fault('invalid_argument', detail, { reason: 'config_invalid' });
}

interface Resources {
  readonly copy?: RedisCopy;
  readonly snapshotPath: string;
  readonly logger: Logger;
  readonly onClosed: () => void;
}

async function openResources(
  namespace: Namespace,
  kv: ConsulKv | undefined,
  { redisUrl, folder, logger = silentLogger }: CommonOptions,
): Promise<Resources> {
  await mkdir(folder, { recursive: true });
  const prefix = namespace.redisPrefix;
  const copy = redisUrl === undefined ? undefined : new RedisCopy({ url: redisUrl, prefix, logger });
  const file = namespace === RINGWATCH ? 'config.json' : `config-${namespace.prefix}.json`;
  const onClosed = (): void => {
    kv?.close();
    copy?.close();
  };
  return { ...(copy && { copy }), snapshotPath: join(folder, file), logger, onClosed };
}
