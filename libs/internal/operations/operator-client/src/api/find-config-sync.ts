/** Finds config-sync through `--config-sync` or through a broker. */
import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';
import { formatHostPort, isLoopback, isWildcard, parseHostPort, stripBrackets } from '@ringwatch/kernel';
import { BackupRoutes, type SystemDescription } from './backup-routes.ts';
import { BrokerApi, Failure, type GlobalFlags } from './broker-api.ts';
import { EXIT } from './exit-codes.ts';

export interface ConfigSyncFlags extends GlobalFlags {
  readonly configSync?: string;
}

export const CONFIG_SYNC_REMEDY = 'name config-sync with --config-sync';
const REMEDY = 'name config-sync with --config-sync, or pass --no-configuration';

/** @throws {Failure} when the broker names no config-sync, or another kind of server answers there. */
export async function findConfigSync(
  broker: BrokerApi,
  system: SystemDescription | undefined,
  { configSync: given }: Pick<ConfigSyncFlags, 'configSync'>,
  remedy = REMEDY,
): Promise<BrokerApi> {
  if (given !== undefined) {
    const url = given.includes('://') ? given : `http://${given}`;
    if (!URL.canParse(url)) throw new Failure(`--config-sync ${given} is not host:port or a URL`, EXIT.usage);
    return broker.at(given.replace(/^\w+:\/\//, ''));
  }
  if (system?.configSync === undefined) throw new Failure(`the broker knows no config-sync; ${remedy}`);
  const address = await toReachable(system.configSync, broker.hostname);
  const configSync = broker.at(address);
  // The address may be that of a real Consul, which must not be given the operator's token.
  await configSync.withoutToken.request('GET', 'status').catch((error: Failure) => {
    if (error.reason !== 'token_missing') throw new Failure(`${error.message}; ${remedy}`, error.exitCode);
  });
  return configSync;
}

/** A wildcard, and the loopback of a remote broker, stand for the broker's machine. */
async function toReachable(address: string, brokerHost: string): Promise<string> {
  const parsed = parseHostPort(address);
  if (parsed === undefined) return address;
  const isRemoteLoopback = isLoopback(parsed.host) && !(await isThisMachine(brokerHost));
  return isWildcard(parsed.host) || isRemoteLoopback ? formatHostPort(brokerHost, parsed.port) : address;
}

export async function isThisMachine(host: string): Promise<boolean> {
  if (isLoopback(host)) return true;
  const resolved = await lookup(stripBrackets(host), { all: true }).catch(() => []);
  const own = Object.values(networkInterfaces()).flatMap((entries = []) =>
    entries.map(({ address }) => address),
  );
  return resolved.some(({ address }) => isLoopback(address) || own.includes(address));
}

/** Returns a client for `--config-sync`, or else for the address that the broker reports. */
export async function configSyncOf(flags: ConfigSyncFlags): Promise<BrokerApi> {
  if (flags.configSync !== undefined)
    return BrokerApi.of({ ...flags, broker: flags.configSync }, '--config-sync');
  const broker = BrokerApi.of(flags);
  const system = await new BackupRoutes(broker).describe().catch(({ message, exitCode }: Failure) => {
    const detail = `cannot get the address of config-sync from the broker: ${message}`;
    throw new Failure(`${detail}; ${CONFIG_SYNC_REMEDY}`, exitCode);
  });
  return findConfigSync(broker, system, {}, CONFIG_SYNC_REMEDY);
}
