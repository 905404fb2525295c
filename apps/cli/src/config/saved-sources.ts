/** Collects the copies of the configuration that survive the loss of its source of truth. */
import {
  findSnapshots,
  readSavedFile,
  savedSourceSchema,
  type NamedSource,
  type RefillSources,
} from '@ringwatch/config-store/internal';
import { toFault } from '@ringwatch/kernel';
import { BrokerApi, EXIT, Failure } from '@ringwatch/operator-client';
import { nameOf } from '../cluster-view.ts';
import { gatewayOf, type GatewayFlags } from '../query/gateway-flag.ts';

export interface SourceFlags extends GatewayFlags {
  /** Data folders or snapshots of stopped processes. */
  readonly from?: readonly string[];
}

export interface UnavailableSource {
  readonly name: string;
  readonly fault: string;
}

export type CollectedSource = NamedSource | UnavailableSource;

export function isAvailable(source: CollectedSource): source is NamedSource {
  return !Object.hasOwn(source, 'fault');
}

/** Reads the brokers, the gateways and `--from`. @throws {Failure} for a path without a snapshot. */
export async function collectProcesses(flags: SourceFlags): Promise<CollectedSource[]> {
  const broker = BrokerApi.of(flags);
  const groups = await Promise.all([
    readBrokers(broker),
    readGateways(flags, broker),
    readFiles(flags.from ?? []),
  ]);
  return groups.flat();
}

export function listOwnSources({ saved, redis, redisFault }: RefillSources): CollectedSource[] {
  const name = 'Redis copy';
  return [
    { name: 'config-sync', ...saved },
    ...(redis === undefined ? [] : [{ name, ...redis }]),
    ...(redisFault === undefined ? [] : [{ name, fault: redisFault }]),
  ];
}

async function readBrokers(broker: BrokerApi): Promise<CollectedSource[]> {
  try {
    const { members } = await broker.cluster();
    const reads = members.map((member) => readProcess(nameOf(members, member.id), broker.member(member)));
    return await Promise.all(reads);
  } catch (error) {
    return [describeFailure('brokers', error)];
  }
}

async function readGateways(flags: SourceFlags, broker: BrokerApi): Promise<CollectedSource[]> {
  const reads = (flags.gateway?.split(',') ?? [undefined]).map(async (address) => {
    const name = address === undefined ? 'gateway' : `gateway ${address.trim()}`;
    try {
      const named = address === undefined ? flags : { ...flags, gateway: address };
      return await readProcess(name, await gatewayOf(named, () => broker));
    } catch (error) {
      return describeFailure(name, error);
    }
  });
  return Promise.all(reads);
}

async function readProcess(name: string, server: BrokerApi): Promise<CollectedSource> {
  try {
    const { data } = savedSourceSchema.safeParse(await server.request('GET', 'saved-configuration'));
    return data === undefined
      ? { name, fault: 'the response is not a saved configuration' }
      : { name, ...data };
  } catch (error) {
    return describeFailure(name, error);
  }
}

async function readFiles(paths: readonly string[]): Promise<CollectedSource[]> {
  const found = await Promise.all(paths.map(findSnapshots)).catch((error: unknown) => {
    throw new Failure(`--from: ${toFault(error).detail}`, EXIT.usage);
  });
  const reads = found.flat().map((name) =>
    readSavedFile(name, Date.now()).then(
      (source) => ({ name, ...source }),
      (error: unknown) => ({ name, fault: toFault(error).detail }),
    ),
  );
  return Promise.all(reads);
}

function describeFailure(name: string, error: unknown): UnavailableSource {
  if (!(error instanceof Failure)) throw error;
  return { name, fault: error.message };
}
