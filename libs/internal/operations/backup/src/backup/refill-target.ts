/** The cluster whose stored reports a restore compares with the backup, and refills. */
import { BrokerQueries } from '@ringwatch/broker-client';
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { Fault, toFault } from '@ringwatch/kernel';
import { causeOfGap, encodeBlock, type Report } from '@ringwatch/metrics';
import { EXIT, Failure, retryRead, type BrokerApi } from '@ringwatch/operator-client';
import { callReplicas, locateReplicas, onLeader, retryTransient } from '../transfer/replica-client.ts';
import { readStored } from '../transfer/stored-duplicates.ts';

const QUERY_DEADLINE_MS = 60_000;
/** The gaps that may hide a stored report. */
const OUTAGES: readonly unknown[] = ['unreachable', 'unavailable', 'behind'];

type KnownHost = BrokerResponses['prepareRestore']['hosts'][number] & { readonly partition: number };

export interface RefillTarget {
  /** The hosts that had reports before the restore. Undefined if the caller may not list them. */
  readonly hosts: ReadonlyMap<string, KnownHost> | undefined;
  /** Returns the stored reports at the timestamps of `reports`. @throws {Fault} during an outage. */
  readonly read: (hostId: string, reports: readonly Report[]) => Promise<ReadonlyMap<number, Report>>;
  /** Undefined if the caller's rights allow no refill. */
  readonly refill:
    | ((hostId: string, reports: readonly Report[]) => Promise<BrokerResponses['refillReports']>)
    | undefined;
  readonly close: () => void;
}

export async function openRefillTarget(broker: BrokerApi): Promise<RefillTarget> {
  const hosts = await prepareReplicas(broker);
  const link = await broker.link();
  const queries = new BrokerQueries({ ...link, deadlineMs: QUERY_DEADLINE_MS, triesAllBrokers: true });
  const refill: RefillTarget['refill'] = (hostId, reports) =>
    retryTransient(async () => {
      const { partition = 0 } = hosts?.get(hostId) ?? {};
      const { replicas } = await locateReplicas(broker);
      const running = (replicas[partition] ?? []).filter(({ isDown }) => !isDown);
      return onLeader(partition, running, (replica) => replica.refill(encodeBlock(reports)));
    });
  return {
    hosts,
    read: (hostId, reports) => readComplete(queries, hostId, reports),
    refill: hosts === undefined ? undefined : refill,
    close: () => queries.close(),
  };
}

/** Returns undefined if the caller lacks a right. */
async function prepareReplicas(broker: BrokerApi): Promise<RefillTarget['hosts']> {
  try {
    const responses = await callReplicas(broker, (replica) => replica.prepare());
    const all = responses.flatMap(({ hosts }, partition) => hosts.map((host) => ({ ...host, partition })));
    return new Map(all.map((host) => [host.hostId, host]));
  } catch (error) {
    if (!(error instanceof Failure) || error.exitCode === EXIT.unavailable) throw error;
    return undefined;
  }
}

async function readComplete(
  queries: BrokerQueries,
  hostId: string,
  reports: readonly Report[],
): Promise<Map<number, Report>> {
  const getMetrics: BrokerQueries['getMetrics'] = async (request) => {
    const reply = await retryRead(() => queries.getMetrics(request));
    const outage = reply.completeness?.missing.find((gap) => OUTAGES.includes(causeOfGap(gap)));
    if (outage !== undefined) throw new Fault('unavailable', outage.why);
    return reply;
  };
  try {
    return await readStored({ getMetrics }, hostId, reports);
  } catch (error) {
    if (toFault(error).code === 'not_found') return new Map();
    throw error;
  }
}
