import { latest, MINUTE, PROCESS, STORAGE_CLUSTER, wasDown, type Definition } from './definition.ts';

const connection = (target: string): string => latest(`ringwatch_connection_up{target="${target}"}`);

/** Yields each disconnected process, or a single series if no process is connected. */
const disconnected = (target: string): string =>
  `(${connection(target)} == 0 and on (job) ${connection(target)} == 1) ` +
  `or on (job) count by (job, target) (${connection(target)} == 0)`;
const DISCONNECTED = `{{ if $labels.instance }}${PROCESS}{{ else }}every process that connects{{ end }}`;

const STORAGE_UP = 'ringwatch_storage_cluster_up';
const STORAGE_DOWN = `count by (job, storage_cluster) (${latest(STORAGE_UP)} == 0)`;
const COPY_DOWN = `count by (job, target) (${connection('redis_config')} == 0)`;

export const CONNECTION: readonly Definition[] = [
  {
    name: 'RingwatchRedisUnreachable',
    // The configuration's copy is usually on a storage cluster, so it has no alert during an outage of one.
    expression:
      `label_replace(${STORAGE_DOWN}, "target", "redis", "", "") ` +
      `or (${COPY_DOWN} unless on (job) ${wasDown(STORAGE_UP)})`,
    forMs: MINUTE,
    severity: 'critical',
    summary:
      `Redis of {{ if $labels.storage_cluster }}${STORAGE_CLUSTER}{{ else }}the configuration{{ end }} ` +
      'is unreachable from {{ $value }} process(es)',
    description:
      'Brokers keep reports in their log until it is full, and queries of older data are partial. Check ' +
      'Redis and its credentials. The /readyz of each process names the cause.',
  },
  {
    name: 'RingwatchConsulUnreachable',
    expression: disconnected('consul'),
    forMs: MINUTE,
    severity: 'warning',
    summary: `Consul is unreachable from ${DISCONNECTED}`,
    description:
      'Processes keep their last configuration and broker addresses, and the configuration cannot be ' +
      'changed. Check Consul and its leader, or config-sync if it embeds the store.',
  },
  {
    name: 'RingwatchBrokersUnreachable',
    expression: disconnected('broker'),
    forMs: MINUTE,
    severity: 'critical',
    summary: `No broker is reachable from ${DISCONNECTED}`,
    description:
      'A disconnected gateway cannot run queries, and an agent buffers its reports on disk. Check the ' +
      "brokers' gRPC addresses, the network and the certificates.",
  },
];
