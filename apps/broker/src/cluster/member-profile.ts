/** The profile that a broker advertises to the other brokers, to Consul and to clients. */
import { CLUSTER_VERSION, type MemberProfile } from '@ringwatch/cluster';
import { formatHostPort, reachableAddress } from '@ringwatch/service';
import type { RunningApp } from '@ringwatch/service/nest';
import type { BrokerConfig } from '../config.ts';

/** The addresses of the open listeners. */
export type BoundAddresses = Pick<RunningApp, 'http' | 'grpc'>;

/** Returns the profile with the configured ports. */
export function profileOf(config: BrokerConfig, id: string, isMigrating: boolean): MemberProfile {
  const { listen, advertise = reachableAddress(listen), zone } = config;
  const at = (port: number): string => formatHostPort(advertise, port);
  const addresses = {
    cluster: at(config.clusterPort),
    raft: at(config.raftPort),
    grpc: at(config.grpcPort),
    http: at(config.httpPort),
  };
  return { id, addresses, zone, weight: 1, version: CLUSTER_VERSION, ...(isMigrating && { isMigrating }) };
}

/** Replaces each port 0 with the port that the operating system assigned to the listener. */
export function withBoundPorts(member: MemberProfile, bound: BoundAddresses): MemberProfile {
  const addressOf = (listener: keyof BoundAddresses): string =>
    member.addresses[listener].replace(/:0$/, /:\d+$/.exec(bound[listener] ?? '')?.[0] ?? ':0');
  return { ...member, addresses: { ...member.addresses, grpc: addressOf('grpc'), http: addressOf('http') } };
}
