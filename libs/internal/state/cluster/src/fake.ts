/** Cluster fixtures for specs and simulations, exported as `@ringwatch/cluster/fake`. */
import { emptyMap, nextMap } from '@ringwatch/hash-ring';
import { CLUSTER_VERSION } from './cluster-version.ts';
import type { MemberProfile } from './control-entry.ts';
import { ControlState } from './control-state.ts';

export function profileOf(id: string, zone = ''): MemberProfile {
  const addresses = {
    cluster: `${id}:7103`,
    raft: `${id}:7104`,
    grpc: `${id}:7102`,
    http: `${id}:7101`,
  };
  return { id, addresses, zone, weight: 1, version: CLUSTER_VERSION };
}

/** Returns the state of a newly bootstrapped cluster with the members `ids`. */
export function foundedState(ids: readonly string[], partitions = 16): ControlState {
  const members = ids.map((id) => profileOf(id));
  const { replicas } = nextMap(emptyMap(partitions), members).map;
  return ControlState.founded({ clusterId: 'test', partitions, members, replicas });
}
