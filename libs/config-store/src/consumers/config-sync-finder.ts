/** Finds config-sync processes by their registration in Consul. */
import { join } from 'node:path';
import { Consul, type ConsulOptions, type ServiceInstance } from '@ringwatch/consul-client';
import { SavedAddresses } from '@ringwatch/consul-client/internal';
import { formatHostPort, toFault, type Logger } from '@ringwatch/kernel';

export const CONFIG_SYNC_SERVICE = 'ringwatch-config-sync';
const INSTANCES_MAX = 8;

export interface ConfigSyncInstance {
  /** The URL of the HTTP API. */
  readonly url: string;
  /** `host:port`. */
  readonly grpc: string;
}

/** Returns the service metadata that {@link ConfigSyncFinder} reads. */
export function configSyncMeta(grpcPort: number, isHttps: boolean): Record<string, string> {
  return { grpcPort: String(grpcPort), scheme: isHttps ? 'https' : 'http' };
}

export class ConfigSyncFinder {
  readonly #consul: Consul | undefined;
  readonly #saved: SavedAddresses;

  /** @param storage keeps the instances across a restart. */
  constructor(
    consul: ConsulOptions | undefined,
    storage?: { readonly dataDir: string; readonly logger: Logger },
  ) {
    const file = storage && {
      path: join(storage.dataDir, 'discovery', 'config-sync.json'),
      logger: storage.logger,
    };
    this.#consul = consul && new Consul(consul);
    this.#saved = new SavedAddresses(consul?.url ?? '', file);
  }

  get lastKnown(): readonly ConfigSyncInstance[] {
    return this.#saved.current.map(parseInstance);
  }

  /**
   * Returns the live instances, or else the critical ones. While Consul is unavailable, it returns the last
   * known instances. Instances without metadata are left out.
   * @throws {Fault} if Consul denies the query, or is unavailable and no instance is known.
   */
  async find(): Promise<readonly ConfigSyncInstance[]> {
    try {
      const found = await this.#consul?.discovery.find(CONFIG_SYNC_SERVICE, { health: 'any' });
      const registered = (found?.instances ?? []).filter(({ meta }) => Number(meta['grpcPort']) > 0);
      const live = registered.filter(({ status }) => status !== 'critical');
      const instances = (live.length > 0 ? live : registered).slice(0, INSTANCES_MAX).map(toInstance);
      // Consul drops the registrations of a server that has vanished, until their processes register again.
      if (instances.length > 0) this.#saved.update(instances.map(({ url, grpc }) => `${url} ${grpc}`));
      return instances;
    } catch (error) {
      if (toFault(error).code === 'permission_denied' || this.#saved.current.length === 0) throw error;
      return this.lastKnown;
    }
  }

  /** Returns the `given` gRPC addresses, or else those in Consul, or else the last known ones. */
  async grpcAddresses(given: readonly string[] | undefined): Promise<readonly string[]> {
    if (given !== undefined) return given;
    const found = await this.find();
    return (found.length > 0 ? found : this.lastKnown).map(({ grpc }) => grpc);
  }

  async close(): Promise<void> {
    await this.#consul?.close();
    await this.#saved.flush();
  }
}

function toInstance({ address, port, meta }: ServiceInstance): ConfigSyncInstance {
  const scheme = meta['scheme'] === 'https' ? 'https' : 'http';
  return {
    url: `${scheme}://${formatHostPort(address, port)}`,
    grpc: formatHostPort(address, Number(meta['grpcPort'])),
  };
}

function parseInstance(saved: string): ConfigSyncInstance {
  const [url = '', grpc = ''] = saved.split(' ');
  return { url, grpc };
}
