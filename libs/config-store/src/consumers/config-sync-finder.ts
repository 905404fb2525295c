/** Finds config-sync processes by their registration in Consul. */
import { Consul, type ConsulOptions } from '@ringwatch/consul-client';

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

  constructor(consul: ConsulOptions | undefined) {
    this.#consul = consul && new Consul(consul);
  }

  /**
   * Returns the live instances. Earlier releases register no metadata and are left out.
   * @throws {Fault} if Consul is unavailable or denies the query.
   */
  async find(): Promise<readonly ConfigSyncInstance[]> {
    const found = await this.#consul?.discovery.find(CONFIG_SYNC_SERVICE, { health: 'any' });
    return (found?.instances ?? [])
      .filter(({ status, meta }) => status !== 'critical' && Number(meta['grpcPort']) > 0)
      .slice(0, INSTANCES_MAX)
      .map(({ address, port, meta }) => {
        const host = address.includes(':') ? `[${address}]` : address;
        const scheme = meta['scheme'] === 'https' ? 'https' : 'http';
        return { url: `${scheme}://${host}:${port}`, grpc: `${host}:${Number(meta['grpcPort'])}` };
      });
  }

  /** Returns the `given` gRPC addresses, or else those in Consul. */
  async grpcAddresses(given: readonly string[] | undefined): Promise<readonly string[]> {
    return given ?? (await this.find()).map(({ grpc }) => grpc);
  }

  async close(): Promise<void> {
    await this.#consul?.close();
  }
}
