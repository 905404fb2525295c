/** The flag `--gateway` of the commands that query a gateway. */
import { standardBrokerPorts } from '@ringwatch/launcher';
import { BrokerApi, EXIT, Failure, type GlobalFlags } from '@ringwatch/operator-client';
import { Option } from 'commander';
import { LOCAL_BROKERS } from '../broker-flag.ts';
import type { CommandContext } from '../command-context.ts';

export interface GatewayFlags extends GlobalFlags {
  readonly gateway?: string;
}

const GATEWAY_PORT = 7301;
/** The gateway's deadline ends a query. This only bounds the wait for a gateway that has stopped. */
export const RESPONSE_MS_MAX = 600_000;
export const ADDRESS_REMEDY = 'set --gateway to the address of a gateway';

export function gatewayOption(): Option {
  const fallback = `port ${GATEWAY_PORT} on the host of the first --broker`;
  const description = `gateways, separated by commas; default: ${fallback}`;
  return new Option('--gateway <url>', description).env('RINGWATCH_GATEWAY');
}

/** The parser of a repeatable flag. */
export function appendTo(value: string, previous: readonly string[] = []): string[] {
  return [...previous, value];
}

/** @throws {Failure} if the default gateway may belong to another system than `--broker`. */
export async function gatewayOf(flags: GatewayFlags, api: CommandContext['api']): Promise<BrokerApi> {
  if (flags.gateway !== undefined) return BrokerApi.of({ ...flags, broker: flags.gateway }, '--gateway');
  const broker = api();
  const gateway = broker.at(`${broker.hostname}:${GATEWAY_PORT}`);
  if (flags.broker !== LOCAL_BROKERS) await checkSameCluster(broker, gateway);
  return gateway;
}

/**
 * Compares the cluster ids. If either is unavailable, as with a token that is limited to some hosts, only a
 * broker on the standard port implies the standard gateway.
 */
export async function checkSameCluster(broker: BrokerApi, gateway: BrokerApi): Promise<void> {
  const [brokerUrl, gatewayUrl] = [broker, gateway].map(({ endpoint }) => new URL(endpoint.url)) as [
    URL,
    URL,
  ];
  const idOf = async (server: BrokerApi): Promise<string | undefined> =>
    (await server.cluster().catch(() => undefined))?.id;
  const own = await idOf(broker);
  const other = own === undefined ? undefined : await idOf(gateway);
  if (other === undefined ? Number(brokerUrl.port) === standardBrokerPorts()[0] : own === other) return;
  const verdict = other === undefined ? 'cannot be confirmed to belong to' : 'does not belong to';
  const detail = `the default gateway ${gatewayUrl.host} ${verdict} --broker ${brokerUrl.host}`;
  throw new Failure(`${detail}; set the gateway's address with --gateway`, EXIT.usage);
}

/** Sends a request to `/api/v1/PATH` of a gateway. @returns the parsed response. @throws {Failure} */
export async function requestGateway<T>(
  gateway: BrokerApi,
  method: string,
  path: string,
  value?: object,
): Promise<T> {
  try {
    return (await gateway.request(method, path, value && { headers: {}, value }, RESPONSE_MS_MAX)) as T;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    if (error.exitCode === EXIT.unavailable && error.reason === undefined) throwUnreachable(error);
    if (error.reason === 'not_found') throw new Failure(`${error.message}; ${ADDRESS_REMEDY}`);
    throw error;
  }
}

/** Adds the remedy to a connection error. */
export function throwUnreachable({ message }: Error): never {
  throw new Failure(`${message}; set the gateway's address with --gateway`, EXIT.unavailable);
}

/** The failure for a gateway's error response. */
export function gatewayFailure(status: number, message: string): Failure {
  const exitCode = status === 400 ? EXIT.usage : status === 503 ? EXIT.unavailable : EXIT.failed;
  return new Failure(`${message}${status === 401 ? '; pass a valid token with --token-file' : ''}`, exitCode);
}
