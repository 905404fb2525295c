/** Agent and cluster information endpoints. The embedded Consul is one node in one data center. */
import { json, type ConsulRequest, type ConsulResponse } from './request.ts';
import type { EmbeddedConsul } from './embedded-consul.ts';

export const NODE = 'ringwatch';
export const DATA_CENTER = 'dc1';
export const ADDRESS = '127.0.0.1';
/** ID of the node's liveness check. */
export const NODE_CHECK = 'serfHealth';
const PORT = 8300;
/** The Consul release whose API is implemented. */
const VERSION = '1.8.7';
const ID = '00000000-0000-0000-0000-000000000001';

export const NODE_ITEM = {
  ID,
  Node: NODE,
  Address: ADDRESS,
  Datacenter: DATA_CENTER,
  TaggedAddresses: { lan: ADDRESS, wan: ADDRESS },
  Meta: {},
  CreateIndex: 1,
  ModifyIndex: 1,
};

const MEMBER = {
  Name: NODE,
  Addr: ADDRESS,
  Port: PORT,
  Tags: {
    role: 'consul',
    dc: DATA_CENTER,
    id: ID,
    build: `${VERSION}:ringwatch`,
    port: String(PORT),
    vsn: '2',
  },
  Status: 1,
  ProtocolMin: 1,
  ProtocolMax: 5,
  ProtocolCur: 2,
  DelegateMin: 2,
  DelegateMax: 5,
  DelegateCur: 4,
};

/** Returns undefined if the request matches none of these routes. */
export function answerNode(
  consul: EmbeddedConsul,
  { method }: ConsulRequest,
  parts: readonly string[],
): ConsulResponse | undefined {
  if (method !== 'GET') return undefined;
  switch (parts.join('/')) {
    case 'agent/self':
      return json(200, {
        Config: {
          Datacenter: DATA_CENTER,
          NodeName: NODE,
          NodeID: ID,
          Revision: 'ringwatch',
          Server: true,
          Version: VERSION,
        },
        Member: MEMBER,
        Meta: {},
        Stats: {
          build: { prerelease: '', revision: 'ringwatch', version: VERSION },
          consul: { known_datacenters: '1', leader: 'true', server: 'true' },
          raft: { last_log_index: String(consul.revision), num_peers: '0', state: 'Leader' },
        },
      });
    case 'agent/members':
      return json(200, [MEMBER]);
    case 'status/leader':
      return json(200, `${ADDRESS}:${PORT}`);
    case 'status/peers':
      return json(200, [`${ADDRESS}:${PORT}`]);
    case 'catalog/datacenters':
      return json(200, [DATA_CENTER]);
  }
  return undefined;
}
