/** The Consul policies. A spec keeps them equal to those in docs/operations/consul.md. */

const FIND_BROKERS = ['service "ringwatch-broker" { policy = "read" }', 'node_prefix "" { policy = "read" }'];

/** Agents get the brokers' addresses in their configuration, so they need no policy. */
export const CONSUL_POLICIES = {
  broker: [
    'key_prefix "ringwatch/config/" { policy = "list" }',
    'key "ringwatch/founding" { policy = "write" }',
    'service "ringwatch-broker" { policy = "write" }',
    'service "ringwatch-config-sync" { policy = "read" }',
    'node_prefix "" { policy = "read" }',
  ],
  'config-sync': [
    'key_prefix "ringwatch/config/" { policy = "write" }',
    'key_prefix "ringwatch/history/" { policy = "write" }',
    'key_prefix "ringwatch/query/" { policy = "write" }',
    'key_prefix "ringwatch/query-head/" { policy = "write" }',
    'key_prefix "ringwatch/dashboards/" { policy = "write" }',
    'key_prefix "ringwatch/mode" { policy = "write" }',
    'service "ringwatch-config-sync" { policy = "write" }',
    'service_prefix "storage-" { policy = "write" }',
    ...FIND_BROKERS,
  ],
  gateway: [
    'key_prefix "ringwatch/config/" { policy = "list" }',
    'service "ringwatch-gateway" { policy = "write" }',
    'service "ringwatch-config-sync" { policy = "read" }',
    ...FIND_BROKERS,
  ],
} as const;

export type Server = keyof typeof CONSUL_POLICIES;
