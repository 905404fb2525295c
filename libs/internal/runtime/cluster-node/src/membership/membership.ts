/**
 * Determines this broker's cluster and Raft node id.
 *
 * 1. A broker without peers forms its own cluster. Brokers with peers bootstrap one once all see each other,
 *    or by a write to Consul. A broker that finds an existing cluster joins it.
 * 2. The cluster id and node id are saved before the log is opened, and never change. The broker does not
 *    start if its peers belong to another cluster, if its cluster has removed it, if its data directory was
 *    rolled back, or if a peer is outdated.
 *
 * Tested by membership.spec.ts.
 */
import {
  Bootstrapper,
  CLUSTER_VERSION_MIN,
  proposeInitialCluster,
  type InitialCluster,
  type BootstrapOptions,
  type Greeting,
  type MemberProfile,
} from '@ringwatch/cluster';
import { numberOf } from '../node-id.ts';
import { Fault, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { FormerCluster } from '@ringwatch/metrics-store';
import type { NodeId } from '@ringwatch/raft';
import { withBoundPorts, type BoundAddresses } from './bound-ports.ts';
import { openClusterFile, saveClusterFile, type ClusterFile } from './cluster-file.ts';
import type { ConsulDirectory } from './consul-directory.ts';
import type { GreetingClient, GreetingHandler, GreetingRequest, Proposal } from './greeting-protocol.ts';
import { OtherBrokers, type OtherBrokersOptions } from './other-brokers.ts';
import { isOutdated, outdatedPeerFault } from './outdated-peer.ts';
import { RollbackGuard } from './rollback-guard.ts';

/** The control group's part in responding to other brokers. */
export interface Control {
  /** Returns the sender's node id: 0 for a removed member, undefined for a new broker. */
  readonly numberOf: (asker: GreetingRequest) => NodeId | undefined;
  /** @throws {Fault} if the change is rejected. */
  readonly proposed: (proposal: Proposal) => Promise<void>;
}

/** How the broker discovers its peers; '' for a single broker. */
export type FoundBy = 'consul' | 'peers' | '';

export interface Membership {
  readonly founding: InitialCluster;
  /** This broker's Raft node id. */
  readonly nodeId: NodeId;
  /** This broker's profile, with its current addresses. */
  readonly member: MemberProfile;
  readonly greeter: GreetingClient;
  readonly others: OtherBrokers;
  readonly guard: RollbackGuard;
  readonly foundBy: FoundBy;
  /** Whether this process took part in the bootstrap of the cluster. */
  readonly hasBootstrapped: boolean;
  /** Advertises the ports that the listeners have bound, which differ from a configured port 0. */
  readonly advertise: (bound: BoundAddresses) => void;
  /** Connects the control group, which then handles greetings and proposals. */
  readonly attach: (control: Control) => void;
  /** Records that a log exists. If the log later disappears, the directory gets a new broker id. */
  readonly recordLogExists: () => Promise<void>;
  /** The cluster that the directory was restored from, while its members are still in the log. */
  readonly before: FormerCluster | undefined;
  /** Records that the former cluster's members have been removed. */
  readonly clearFormerCluster: () => Promise<void>;
  readonly close: () => Promise<void>;
}

export interface MembershipConfig {
  readonly dataDir: string;
  /** The `host:port` of the other brokers' cluster ports. */
  readonly peers: readonly string[];
  /** The partition count of a new cluster. An existing cluster must have the same count. */
  readonly partitions?: number | undefined;
  /** The number of brokers that bootstrap a cluster through Consul. */
  readonly bootstrapExpect?: number | undefined;
}

export interface MembershipOptions {
  readonly config: MembershipConfig;
  /** The name in this broker's certificate, if it has one. */
  readonly certificateName?: string | undefined;
  readonly profileOf: (brokerId: string) => MemberProfile;
  /** Membership closes this client. */
  readonly greeter: GreetingClient;
  /** Opens the cluster port, and returns a function that closes it. Absent for a single broker. */
  readonly listen?: ((handler: GreetingHandler) => Promise<() => Promise<void>>) | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Present with Consul, where this broker registers and discovers its peers. */
  readonly directory?: ConsulDirectory | undefined;
}

const POLL_EVERY_MS = 250;
const LOG_EVERY_MS = 5_000;
const LOG_FIRST_MS = 1_000;
const PARTITIONS = 16;
const OTHER_OPTIONS =
  'cannot bootstrap: brokers disagree on the cluster size or on --partitions (RINGWATCH_PARTITIONS)';

/**
 * Resolves when this broker is a member. A single broker or an existing member does not wait.
 * @throws {Fault} as {@link openClusterFile}; `failed_precondition` if `--peers` names another cluster than
 *   the directory's, if the cluster has removed this broker, or if a peer is outdated; `data_loss` if the
 *   directory was rolled back.
 */
export async function openMembership(options: MembershipOptions): Promise<Membership> {
  const { config, greeter, clock, directory } = options;
  const { dataDir, peers, partitions = PARTITIONS, bootstrapExpect } = config;
  const file = await openClusterFile(dataDir, options.certificateName);
  const member = options.profileOf(file.brokerId);
  directory?.enter(member, bootstrapExpect !== undefined);
  const size = bootstrapExpect ?? peers.length + 1;
  const addresses = addressesFor(options, file);
  // A new cluster starts at the lowest version of its bootstrap members.
  const version = member.holdsVersion ? CLUSTER_VERSION_MIN : member.version;
  const founder = new Bootstrapper({ ...member, version }, { expect: size, partitions });
  const own: {
    founded?: Greeting & { founding: InitialCluster };
    others?: OtherBrokers;
    control?: Control;
    guard?: RollbackGuard;
  } = {};
  const greet = (asker: GreetingRequest): Greeting => {
    if (own.founded === undefined) return founder.greeting;
    const yours = own.control?.numberOf(asker);
    const isOwnCluster = asker.clusterId === own.founded.founding.clusterId;
    if (isOwnCluster && yours !== 0) own.others?.asked(asker);
    const yourGeneration = own.others?.generationOf(asker.member.id);
    const guardedMs = own.others?.timeExchange?.guardedMs;
    const readsEmbedded = own.others?.readsEmbedded;
    // A member has the first members and their replicas, which would be most of each heartbeat.
    const founding = isOwnCluster
      ? { ...own.founded.founding, members: [], replicas: [] }
      : own.founded.founding;
    return {
      ...own.founded,
      founding,
      yours,
      yourGeneration,
      timeMs: clock.nowMs(),
      guardedMs,
      readsEmbedded,
    };
  };
  const propose = async (proposal: Proposal): Promise<void> => {
    if (own.control === undefined) throw new Fault('unavailable', 'this broker is starting');
    await own.control.proposed(proposal);
  };
  const stopListening = await options.listen?.({ greet, propose });
  const close = async (): Promise<void> => {
    own.others?.close();
    greeter.close();
    await own.guard?.close();
    await stopListening?.();
  };
  try {
    const entering = { ...options, founder, member, addresses };
    const { founding, nodeId } = await enter(entering, file);
    const self = { nodeId, member };
    const { others, guard } = await greetMembers(entering, file, founding, self);
    const founded = { member, sees: [], founding, nodeId };
    Object.assign(own, { founded, others, guard });
    const advertise = (bound: BoundAddresses): void => {
      self.member = founded.member = withBoundPorts(member, bound);
      directory?.update(self.member);
    };
    const saved = await saveIdentity(dataDir, file, founding, nodeId);
    void directory?.keep(founding);
    const attach = (control: Control): void => void (own.control = control);
    const foundBy: FoundBy = bootstrapExpect !== undefined ? 'consul' : peers.length > 0 ? 'peers' : '';
    const parts = { founding, nodeId, greeter, others, guard, foundBy, advertise, attach, close, ...saved };
    return {
      ...parts,
      hasBootstrapped: file.founding === undefined && numberOf(founding, file.brokerId) !== 0,
      get member() {
        return self.member;
      },
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Saves a new member's identity, and returns the operations that change its file later. */
async function saveIdentity(
  dataDir: string,
  file: ClusterFile,
  founding: InitialCluster,
  nodeId: NodeId,
): Promise<Pick<Membership, 'recordLogExists' | 'before' | 'clearFormerCluster'>> {
  const saved: ClusterFile = { ...file, founding, nodeId };
  if (file.founding === undefined) await saveClusterFile(dataDir, saved);
  const recordLogExists = async (): Promise<void> => {
    if (file.hasLog !== true) await saveClusterFile(dataDir, { ...saved, hasLog: true });
  };
  const { before, ...settled } = saved;
  return { recordLogExists, before, clearFormerCluster: () => saveClusterFile(dataDir, settled) };
}

/** Sends the first heartbeat, whose responses decide whether this broker may open its log. */
async function greetMembers(
  { config: { dataDir }, certificateName, clock, logger, greeter, addresses: peers }: Entering,
  file: ClusterFile,
  founding: InitialCluster,
  self: OtherBrokersOptions['self'],
): Promise<Pick<Membership, 'others' | 'guard'>> {
  const { clusterId } = founding;
  const guard = await RollbackGuard.open({ dataDir, owner: `${clusterId}/${file.brokerId}`, clock, logger });
  const areCertified = certificateName !== undefined;
  const others = new OtherBrokers({ clusterId, self, greeter, peers, areCertified, guard, clock });
  const answers = await greeter.ask(others.asker, peers());
  if (file.founding !== undefined) checkOthers(answers.values(), founding);
  checkVersions(answers.values().filter((answer) => answer?.founding?.clusterId === clusterId));
  others.answered(answers.values());
  if (!guard.isRolledBack) return { others, guard };
  await Promise.all([guard.close(), others.greetAll()]);
  throw guard.fault;
}

/** Returns a function that lists the currently known cluster port addresses of other brokers. */
function addressesFor(
  { config: { peers, bootstrapExpect }, directory }: MembershipOptions,
  { founding, brokerId }: ClusterFile,
): () => readonly string[] {
  if (bootstrapExpect === undefined) return () => peers;
  // Include the bootstrap members, which may be reachable while Consul is down.
  const bootstrapMembers = founding?.members.filter(({ id }) => id !== brokerId) ?? [];
  const known = bootstrapMembers.map(({ addresses }) => addresses.cluster);
  return () => [...new Set([...(directory?.addresses ?? []), ...known])];
}

interface Entering extends MembershipOptions {
  readonly founder: Bootstrapper;
  readonly member: MemberProfile;
  /** Returns the currently known cluster port addresses of other brokers. */
  readonly addresses: () => readonly string[];
}

/** Bootstraps or joins a cluster if necessary. Resolves with the cluster and this broker's node id. */
async function enter(
  entering: Entering,
  file: ClusterFile,
): Promise<{ readonly founding: InitialCluster; readonly nodeId: NodeId }> {
  const { config, founder, directory } = entering;
  const isInConsul = config.bootstrapExpect !== undefined;
  if (file.founding !== undefined && isInConsul) {
    const named = await directory?.founding().catch(() => undefined);
    if (named !== undefined && named.clusterId !== file.founding.clusterId)
      throw otherCluster(
        file.founding.clusterId,
        `Consul names ${named.clusterId}; use an empty data directory to join that cluster`,
      );
  }
  for (;;) {
    const founding =
      file.founding ??
      (isInConsul
        ? await bootstrapInConsul(entering)
        : (founder.heard(new Map()) ?? (await bootstrapWithPeers(entering))));
    checkPartitions(config, founding);
    const nodeId = file.nodeId ?? (numberOf(founding, file.brokerId) || (await join(entering, founding)));
    if (nodeId !== undefined) return { founding, nodeId };
  }
}

/** Resolves when Consul has a bootstrap record, written by this broker or by another. */
async function bootstrapInConsul(entering: Entering): Promise<InitialCluster> {
  const { clock, logger, founder, greeter, member, addresses } = entering;
  const directory = entering.directory as ConsulDirectory;
  const options = founder.greeting.options as BootstrapOptions;
  // Log the first warning early.
  let loggedMs = clock.monotonicMs() - LOG_EVERY_MS + LOG_FIRST_MS;
  for (;;) {
    let waitsFor: string;
    try {
      const decided = await directory.founding();
      if (decided !== undefined) return decided;
      const answers = [...(await greeter.ask({ member }, addresses())).values()];
      checkVersions(answers);
      const greetings = answers.filter((answer) => answer !== undefined);
      // Consul may have lost the record of a running cluster.
      const existing = greetings.find(({ founding }) => founding !== undefined)?.founding;
      const founding = existing ?? proposeInitialCluster([founder.greeting, ...greetings], options);
      if (founding !== undefined) {
        await directory.found(founding);
        continue;
      }
      const isEnough = greetings.length + 1 >= options.expect;
      const theirs = greetings.map(({ member: other, options: its }) => {
        return `${other.addresses.cluster}: ${its?.expect} brokers, ${its?.partitions} partitions`;
      });
      waitsFor = isEnough
        ? `${OTHER_OPTIONS} (${theirs.join('; ')})`
        : `waiting for ${options.expect - greetings.length - 1} more brokers`;
    } catch (error) {
      if (toFault(error).reason === 'outdated_peer') throw error;
      waitsFor = `waiting for Consul to discover the other brokers: ${toFault(error).detail}`;
    }
    if (clock.monotonicMs() - loggedMs >= LOG_EVERY_MS) {
      loggedMs = clock.monotonicMs();
      logger.warn({}, waitsFor);
    }
    await sleep(clock, POLL_EVERY_MS);
  }
}

async function bootstrapWithPeers({
  clock,
  logger,
  config,
  founder,
  greeter,
  member,
}: Entering): Promise<InitialCluster> {
  let loggedMs = clock.monotonicMs();
  for (;;) {
    const answers = await greeter.ask({ member }, config.peers);
    if ([...answers.values()].some((one) => one?.member.id === member.id)) throw ownPeer();
    checkVersions(answers.values());
    const founding = founder.heard(answers);
    if (founding !== undefined) return founding;
    if (clock.monotonicMs() - loggedMs >= LOG_EVERY_MS) {
      loggedMs = clock.monotonicMs();
      const silent = config.peers.filter((address) => answers.get(address) === undefined);
      const { differing } = founder;
      if (differing.length === 0) logger.info({ silent }, 'waiting for the other brokers');
      else logger.warn({ silent, differing }, OTHER_OPTIONS);
    }
    await sleep(clock, POLL_EVERY_MS);
  }
}

/**
 * Requests membership.
 * @returns the node id, or undefined if Consul no longer names this cluster.
 */
async function join(
  { clock, logger, config, directory, addresses, greeter, member }: Entering,
  founding: InitialCluster,
): Promise<NodeId | undefined> {
  const { clusterId } = founding;
  logger.info({ clusterId }, 'joining a cluster');
  let loggedMs = clock.monotonicMs();
  for (;;) {
    const answers = await greeter.ask({ member }, addresses());
    checkVersions(answers.values());
    for (const [address, greeting] of answers) {
      if (greeting?.founding?.clusterId !== clusterId) continue;
      if (greeting.yours !== undefined) return greeting.yours;
      const proposal = { clusterId, entry: { kind: 'join', member }, isHandedOn: false } as const;
      await greeter.propose(address, proposal).catch((error: unknown) => {
        logger.warn({ address, fault: toFault(error).message }, 'join request failed; will retry');
      });
    }
    const isReachable = [...answers.values()].some((greeting) => greeting?.founding?.clusterId === clusterId);
    if (isReachable) loggedMs = clock.monotonicMs();
    else if (clock.monotonicMs() - loggedMs >= LOG_EVERY_MS) {
      loggedMs = clock.monotonicMs();
      logger.warn(
        { clusterId },
        'no broker of the cluster to join responds; if it no longer exists, delete its key in Consul',
      );
      const named = await directory?.founding().catch(() => founding);
      if (config.bootstrapExpect !== undefined && named?.clusterId !== clusterId) return undefined;
    }
    await sleep(clock, POLL_EVERY_MS);
  }
}

/** @throws {Fault} if `--partitions` differs from the cluster's partition count, which is fixed. */
function checkPartitions({ partitions: asked }: MembershipConfig, { partitions }: InitialCluster): void {
  if (asked === undefined || asked === partitions) return;
  const counts = `${asked}, but the cluster has ${partitions}`;
  const detail = `--partitions is ${counts}; omit the flag and RINGWATCH_PARTITIONS`;
  throw new Fault('failed_precondition', detail, { reason: 'other_partitions' });
}

/** @throws {Fault} if a responding peer is outdated. */
function checkVersions(answers: Iterable<Greeting | undefined>): void {
  for (const answer of answers)
    if (answer !== undefined && isOutdated(answer.member)) throw outdatedPeerFault(answer.member);
}

/** @throws {Fault} if all responding peers are in another cluster, or this broker was removed. */
function checkOthers(answers: Iterable<Greeting | undefined>, { clusterId }: InitialCluster): void {
  const others = [...answers].filter((one) => one?.founding !== undefined);
  const ours = others.filter((one) => one?.founding?.clusterId === clusterId);
  const whose = `the data directory belongs to cluster ${clusterId}`;
  if (ours.some((one) => one?.yours === 0)) {
    const detail = `${whose}, which has removed this broker; use an empty directory to join as a new broker`;
    throw new Fault('failed_precondition', detail, { reason: 'forgotten_member' });
  }
  const [other] = others;
  if (other === undefined || ours.length > 0) return;
  throw otherCluster(clusterId, `--peers names brokers of ${other.founding?.clusterId}`);
}

function otherCluster(clusterId: string, named: string): Fault {
  const detail = `the data directory belongs to cluster ${clusterId}, but ${named}`;
  return new Fault('failed_precondition', detail, { reason: 'other_cluster' });
}

function ownPeer(): Fault {
  const detail = '--peers includes this broker itself; list only the other brokers';
  return new Fault('failed_precondition', detail, { reason: 'own_peer' });
}
