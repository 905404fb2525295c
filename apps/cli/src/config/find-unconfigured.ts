/** Finds the processes that config-sync cannot list, because they follow no configuration. */
import { listFindings, nameOf, UNCONFIGURED_CHECKS, type BrokerEvidence } from '@ringwatch/health';
import type { BrokerApi } from '@ringwatch/operator-client';
import { parseAlerts } from '../health-evidence.ts';

/** A stopped broker must not delay the write for long. */
const PROBE_MS = 1_000;

/** Returns one line for each finding. A failed request is no evidence: a token may lack the right to read. */
export async function findUnconfigured(api: BrokerApi): Promise<string[]> {
  const [brokers, status] = await Promise.all([
    readBrokers(api).catch(() => []),
    api.status(PROBE_MS).catch(() => undefined),
  ]);
  const findings = listFindings({ brokers, alerts: parseAlerts(status?.problems ?? [], 'problem') });
  return findings.filter(({ check }) => UNCONFIGURED_CHECKS.includes(check)).map(({ text }) => text);
}

async function readBrokers(api: BrokerApi): Promise<BrokerEvidence[]> {
  const broker = await api.firstResponding();
  const { members } = await broker.ownView();
  const requests = members.map(async (member) => ({
    name: nameOf(members, member.id),
    address: member.addresses['http'],
    checks: await broker
      .reach(member, members)
      .readiness(PROBE_MS)
      .catch(() => undefined),
  }));
  return Promise.all(requests);
}
