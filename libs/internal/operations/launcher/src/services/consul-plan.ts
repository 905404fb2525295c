/** The launcher's Consul: one server on loopback, with its data on disk. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { getJson } from '../local-json.ts';
import type { Ports } from '../ports.ts';
import type { PlannedService, ServiceHealth } from './service-process.ts';
import { servicesPath } from './services-state.ts';

export const CONSUL_PORTS: Ports = { consul: 7501, consulRaft: 7502, consulGossip: 7503 };

const DISABLED = -1;
const VERSION_TIMEOUT_MS = 30_000;

export function planConsul(program: string, data: string, ports: Ports): PlannedService {
  const port = ports['consul'] as number;
  const config = {
    server: true,
    bootstrap_expect: 1,
    node_name: 'ringwatch',
    data_dir: 'data',
    bind_addr: '127.0.0.1',
    client_addr: '127.0.0.1',
    ports: {
      http: port,
      server: ports['consulRaft'],
      serf_lan: ports['consulGossip'],
      serf_wan: DISABLED,
      dns: DISABLED,
      ...(hasGrpcTlsPort(program) && { grpc_tls: DISABLED }),
    },
    // All apps connect from one address, and each watch holds a connection.
    limits: { http_max_conns_per_client: 1_000 },
    // The default delays the first election by 5 to 10 s.
    performance: { raft_multiplier: 1 },
    disable_update_check: true,
    log_level: 'warn',
  };
  return {
    name: 'consul',
    port,
    command: [program, 'agent', '-config-file=consul.json'],
    config: { file: 'consul.json', text: `${JSON.stringify(config, undefined, 2)}\n` },
    // The timestamp in this file makes a recent Consul refuse to start after a week offline.
    staleFiles: ['data/server_metadata.json'],
    probe: () => probeOwnConsul(`http://127.0.0.1:${port}`, data),
  };
}

/** Since 1.14, a server also listens on port 8503. Earlier versions reject the setting. */
function hasGrpcTlsPort(program: string): boolean {
  const { stdout } = spawnSync(program, ['version'], { encoding: 'utf8', timeout: VERSION_TIMEOUT_MS });
  const [, major, minor] = /(\d+)\.(\d+)\.\d+/.exec(stdout) ?? [];
  return Number(major) > 1 || Number(minor) >= 14;
}

async function probeOwnConsul(url: string, data: string): Promise<ServiceHealth> {
  const nodeId = readFileSync(servicesPath(data, 'consul', 'data', 'node-id'), 'utf8').trim();
  // A consistent read succeeds only after the leader has applied its whole log.
  const nodes = (await getJson(`${url}/v1/catalog/nodes?consistent`)) as readonly { readonly ID: string }[];
  return nodes.some(({ ID }) => ID === nodeId) ? 'ready' : 'starting';
}
