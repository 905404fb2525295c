/** The launcher's Consul: one server on loopback, with its data on disk. */
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { getJson } from '../local-json.ts';
import type { Ports } from '../ports.ts';
import type { PlannedService, ServiceHealth } from './service-process.ts';
import { servicesPath } from './services-state.ts';

export const CONSUL_PORTS: Ports = { consul: 7501, consulRaft: 7502, consulGossip: 7503 };

const DISABLED = -1;
const VERSION_TIMEOUT_MS = 30_000;
const RPC_TLS = {
  ca_file: 'tls/ca.pem',
  cert_file: 'tls/certificate.pem',
  key_file: 'tls/key.pem',
  verify_outgoing: true,
};

/** Replaces the certificate of the server port. Its CA signs nothing else, so only Consul itself connects. */
export async function renewConsulCertificate(data: string): Promise<void> {
  // The CA's libraries would stay in the memory of a launcher without services.
  const { CertificateAuthority, writeCertificates } = await import('@ringwatch/tls/authority');
  const folder = servicesPath(data, 'consul', 'tls');
  rmSync(folder, { recursive: true, force: true });
  const authority = await CertificateAuthority.create(folder, 'consul');
  await writeCertificates(folder, await authority.issue({ role: 'operator', name: 'consul' }));
}

export function planConsul(program: string, data: string, ports: Ports, token: string): PlannedService {
  const minor = readMinorVersion(program);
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
      // Since 1.14, a server also listens on port 8503. Earlier versions reject the setting.
      ...(minor >= 14 && { grpc_tls: DISABLED }),
    },
    acl: {
      enabled: true,
      default_policy: 'deny',
      tokens: { [minor >= 11 ? 'initial_management' : 'master']: token, agent: token },
    },
    // ACLs do not cover Raft's messages on the server port.
    ...(minor >= 12
      ? { tls: { internal_rpc: { ...RPC_TLS, verify_incoming: true } } }
      : { ...RPC_TLS, verify_incoming_rpc: true }),
    // Without a key, any local user could join the gossip pool, and announce a server.
    encrypt: hash('sha256', `gossip ${token}`, 'base64'),
    disable_keyring_file: true,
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
    probe: () => probeOwnConsul(`http://127.0.0.1:${port}`, data, token),
  };
}

/** Returns the N of version 1.N, or Infinity for a later major version. */
function readMinorVersion(program: string): number {
  const { stdout } = spawnSync(program, ['version'], { encoding: 'utf8', timeout: VERSION_TIMEOUT_MS });
  const [, major, minor] = /(\d+)\.(\d+)\.\d+/.exec(stdout) ?? [];
  return Number(major) > 1 ? Infinity : Number(minor);
}

async function probeOwnConsul(url: string, data: string, token: string): Promise<ServiceHealth> {
  const nodeId = readFileSync(servicesPath(data, 'consul', 'data', 'node-id'), 'utf8').trim();
  // A consistent read succeeds only after the leader has applied its whole log.
  const nodes = (await getJson(`${url}/v1/catalog/nodes?consistent`, { token })) as readonly {
    readonly ID: string;
  }[];
  return nodes.some(({ ID }) => ID === nodeId) ? 'ready' : 'starting';
}
