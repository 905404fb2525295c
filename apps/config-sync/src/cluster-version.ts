/**
 * Reads the cluster version from the brokers, before a write that older brokers could not read. An unknown
 * version refuses the write: config-sync cannot tell a new installation from old brokers that it does not
 * know.
 */
import { BROKER_SERVICE, BrokerQueries } from '@ringwatch/broker-client';
import { ServiceAddresses, type EmbeddedConsul } from '@ringwatch/consul-client';
import { Fault, hasFeature, toFault, type ClusterFeature } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { formatHostPort, type ConsulLogin } from '@ringwatch/service';
import type { Certificates } from '@ringwatch/tls';
import { channelCredentials } from '@ringwatch/tls/grpc';

/** Where the brokers are found, in order of precedence. */
export interface ClusterVersionOptions {
  readonly brokers: readonly string[] | undefined;
  readonly consul: ConsulLogin | undefined;
  readonly embedded: EmbeddedConsul | undefined;
  readonly certificates: Certificates | undefined;
}

/** A version never decreases, but a cluster can be replaced by one that was restored from a snapshot. */
const TRUSTED_MS = 60_000;
const DEADLINE_MS = 5_000;

export class ClusterVersion {
  #known = { version: 0, untilMs: 0 };

  constructor(private readonly options: ClusterVersionOptions) {}

  /** @throws {Fault} `unavailable`, reason `cluster_version_unknown`, if no broker responds. */
  async has(feature: ClusterFeature): Promise<boolean> {
    if (!hasFeature(this.#known.version, feature) || systemClock.monotonicMs() >= this.#known.untilMs)
      this.#known = { version: await this.#read(), untilMs: systemClock.monotonicMs() + TRUSTED_MS };
    return hasFeature(this.#known.version, feature);
  }

  async #read(): Promise<number> {
    const brokers = await this.#findBrokers();
    if (brokers.length === 0) throw unknownVersion('config-sync knows no broker');
    const credentials = channelCredentials(this.options.certificates);
    const queries = new BrokerQueries({ brokers, credentials, deadlineMs: DEADLINE_MS });
    try {
      return (await queries.getCluster()).version;
    } catch (error) {
      throw unknownVersion(toFault(error).detail);
    } finally {
      queries.close();
    }
  }

  async #findBrokers(): Promise<readonly string[]> {
    const { brokers: given, consul, embedded } = this.options;
    if (given === undefined && embedded !== undefined) {
      const { services } = await embedded.waitFor('services', (table) => table, {});
      const brokers = services.filter(({ name }) => name === BROKER_SERVICE);
      return brokers.map(({ address, port }) => formatHostPort(address, port));
    }
    let denial: string | undefined;
    const onDenied = ({ detail }: Fault): void => {
      denial = detail;
    };
    const addresses = await ServiceAddresses.open({
      given,
      consul,
      service: BROKER_SERVICE,
      fallback: [],
      onDenied,
    });
    const brokers = addresses.list();
    await addresses.close();
    if (brokers.length === 0 && denial !== undefined)
      throw unknownVersion(denial, 'correct the Consul policy');
    return brokers;
  }
}

function unknownVersion(cause: string, remedy = 'start a broker'): Fault {
  const detail =
    `the write depends on the cluster version, which is unknown (${cause}); ` +
    `${remedy}, or give config-sync the gRPC addresses of the brokers with --brokers`;
  return new Fault('unavailable', detail, { reason: 'cluster_version_unknown' });
}
