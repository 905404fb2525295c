import { BrokerQueries } from '@ringwatch/broker-client';
import { Fault, toFault } from '@ringwatch/kernel';
import type { AgentOptions } from './agent.ts';

/** Allows for an election, and ends before a container runtime's usual grace period of 10 s. */
const DEADLINE_MS = 7_000;

/** Retires the agent's host. Sampling must have stopped. @throws {Fault} unless a broker confirms it. */
export async function retireSelf({
  brokers,
  credentials,
  config,
  clock,
  logger,
}: AgentOptions): Promise<void> {
  const { hostId } = config;
  const queries = new BrokerQueries({ brokers, credentials, deadlineMs: DEADLINE_MS });
  try {
    await queries.retireSelf({ hostId, stoppedMs: clock.nowMs() });
    logger.info({ hostId }, 'retired this host');
  } catch (error) {
    const { code, reason, detail } = toFault(error);
    // A host that has never reported raises no alert.
    if (reason === 'host_not_found') return;
    const remedy = 'HostOffline will fire until you run ringwatch hosts retire';
    throw new Fault(code, `cannot retire ${JSON.stringify(hostId)}: ${detail}; ${remedy}`, { reason });
  } finally {
    queries.close();
  }
}

/** Returns a test for whether the process has received a signal to stop. */
export function watchStopSignals(): () => boolean {
  let isReceived = false;
  const onSignal = (): void => {
    isReceived = true;
  };
  process.once('SIGTERM', onSignal);
  process.once('SIGINT', onSignal);
  return () => isReceived;
}
