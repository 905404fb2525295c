/** Wires `--retire-removed-nodes`. It is loaded on demand, as scraping is. */
import { BrokerQueries } from '@ringwatch/broker-client';
import { Fault } from '@ringwatch/kernel';
import { inCluster, listNodeNames, NodeRetirement } from '@ringwatch/scrape';
import { discoveryVariables, type ServiceProcess } from '@ringwatch/service';
import type { AgentOptions } from './agent.ts';
import { labelsOf, type AgentConfig } from './config.ts';

/** @param label `name=value`. @throws {Fault} outside a Kubernetes pod. */
export function startNodeRetirement(
  { lifecycle, readiness }: ServiceProcess<AgentConfig>,
  { brokers, credentials, clock, logger }: AgentOptions,
  label: string,
): void {
  const server = inCluster(discoveryVariables());
  if (server === undefined) {
    const remedy = 'remove --retire-removed-nodes (RINGWATCH_RETIRE_REMOVED_NODES)';
    throw new Fault('invalid_argument', `cannot list nodes outside a Kubernetes pod; ${remedy}`);
  }
  const context = { clock, signal: lifecycle.signal };
  const queries = new BrokerQueries({ brokers, credentials });
  const retirement = new NodeRetirement({
    ...context,
    labels: labelsOf([label], {}),
    brokers: queries,
    listNodes: () => listNodeNames(server, context),
    logger,
  });
  readiness.watchProblem('nodes', () => retirement.problem);
  lifecycle.on('close', 'nodes', () => queries.close());
  void retirement.run();
}
