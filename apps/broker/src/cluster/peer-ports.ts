/** Chooses the ports for other brokers, which learn them before the Raft listener opens. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { hasOthers, type BrokerConfig } from '../config.ts';

/** Replaces a port 0 of `--cluster-port` and `--raft-port` with a free port. */
export async function withPeerPorts(config: BrokerConfig): Promise<BrokerConfig> {
  if (!hasOthers(config)) return config;
  const host = config.peerListen ?? config.listen;
  const ports = { clusterPort: config.clusterPort, raftPort: config.raftPort };
  // The probes stay open together, so that their ports differ.
  const probes = [];
  try {
    for (const name of ['clusterPort', 'raftPort'] as const) {
      if (ports[name] !== 0) continue;
      const probe = createServer().listen(0, host);
      probes.push(probe);
      await once(probe, 'listening');
      ports[name] = (probe.address() as AddressInfo).port;
    }
  } finally {
    for (const probe of probes) probe.close();
  }
  return { ...config, ...ports };
}
