/** Connects membership to the broker's flags, its certificates and the cluster port. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { CLUSTER_VERSION, type MemberProfile } from '@ringwatch/cluster';
import { openMembership, type Membership, type MembershipOptions } from '@ringwatch/cluster-node';
import { isWildcard } from '@ringwatch/kernel';
import type { LegacyFolder } from '@ringwatch/migration';
import { formatHostPort, reachableAddress } from '@ringwatch/service';
import type { Certificates } from '@ringwatch/tls';
import { hasOthers, hasPlaintextRules, type BrokerConfig } from '../config.ts';
import { Greeter } from './greeter.ts';
import { listenForGreetings } from './greetings.ts';
import { withPeerPorts } from './peer-ports.ts';

export interface JoinOptions extends Pick<MembershipOptions, 'clock' | 'logger' | 'directory'> {
  readonly config: BrokerConfig;
  readonly certificates?: Certificates | undefined;
  /** Present if this broker migrates a folder; its profile then announces that. */
  readonly legacyFolder?: LegacyFolder | undefined;
}

/** Resolves when this broker is a member. @throws {Fault} as {@link openMembership}. */
export async function joinCluster({
  certificates,
  legacyFolder,
  ...options
}: JoinOptions): Promise<Membership> {
  const { logger } = options;
  const config = await withPeerPorts(options.config);
  const host = config.peerListen ?? config.listen;
  const refusesOtherUsers = hasPlaintextRules(config);
  const at = { host, port: config.clusterPort, certificates, refusesOtherUsers, logger };
  return openMembership({
    ...options,
    certificateName: certificates?.current.member.name,
    profileOf: (id) => profileOf(config, id, legacyFolder !== undefined),
    greeter: new Greeter(certificates, logger),
    listen: hasOthers(config) ? (handler) => listenForGreetings(handler, at) : undefined,
  });
}

/** Returns the profile with the configured ports. */
function profileOf(config: BrokerConfig, id: string, isMigrating: boolean): MemberProfile {
  const { listen, peerListen, advertise = reachableAddress(listen), zone } = config;
  const at = (port: number): string => formatHostPort(advertise, port);
  const peerHost = peerListen === undefined || isWildcard(peerListen) ? advertise : peerListen;
  const addresses = {
    cluster: formatHostPort(peerHost, config.clusterPort),
    raft: formatHostPort(peerHost, config.raftPort),
    grpc: at(config.grpcPort),
    http: at(config.httpPort),
  };
  // Gateways and agents are upgraded after the brokers, and those of 0.5.0 present no credential.
  const hasLog = existsSync(join(config.dataDir, 'raft', 'wal'));
  const awaitsClients = hasLog && hasPlaintextRules(config) && !config.localAccess;
  const flags = {
    ...((config.holdVersion || awaitsClients) && { holdsVersion: true as const }),
    ...(isMigrating && { isMigrating }),
  };
  return { id, addresses, zone, weight: 1, version: CLUSTER_VERSION, ...flags };
}
