/**
 * Which cluster this broker is of, and its number there.
 *
 * 1. A broker without peers is a cluster by itself. Others found one together, once all see each other, or by
 *    a write to Consul; one that meets a cluster joins it.
 * 2. Which cluster a folder belongs to, and as which member, is on disk before its log is opened, and stays:
 *    with peers of another cluster, or when its own has forgotten it, the broker does not start.
 *
 * Tested by membership.spec.ts.
 */
import {
  CLUSTER_VERSION,
  Founder,
  proposedFounding,
  type Founding,
  type FoundingOptions,
  type Greeting,
  type MemberProfile,
} from '@ringwatch/cluster';
import { Fault, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { FormerCluster } from '@ringwatch/metrics-store/internal';
import type { LegacyFolder } from '@ringwatch/migration';
import type { NodeId } from '@ringwatch/raft';
import { authorityOf, reachableAddress } from '@ringwatch/service';
import type { Certificates } from '@ringwatch/tls';
import { openClusterFile, saveClusterFile, type ClusterFile } from './cluster-file.ts';
import { hasOthers, type BrokerConfig } from '../config.ts';
import type { ConsulDirectory } from './consul-directory.ts';
import { Greeter, listenForGreetings, type Asker, type Proposal } from './greetings.ts';
import { OtherBrokers } from './other-brokers.ts';

/** What the control group has to say to other brokers. */
export interface Control {
  /** The number of a broker that asks: 0 for one that was forgotten, undefined for one that is new. */
  readonly numberOf: (asker: Asker) => NodeId | undefined;
  /** @throws {Fault} why nothing has changed. */
  readonly proposed: (proposal: Proposal) => Promise<void>;
}

/** Where a broker learned of the others; '' for one that is alone. */
export type FoundBy = 'consul' | 'peers' | '';

export interface Membership {
  readonly founding: Founding;
  /** This broker's number in Raft. */
  readonly nodeId: NodeId;
  /** This broker, and where it is reached now. */
  readonly member: MemberProfile;
  readonly greeter: Greeter;
  readonly others: OtherBrokers;
  readonly foundBy: FoundBy;
  /** From now on the others are answered by what the control group knows. */
  readonly attach: (control: Control) => void;
  /** From now on a folder without a log is another broker. */
  readonly keepLog: () => Promise<void>;
  /** What the folder was filled with, while the members of then are still in the log. */
  readonly before: FormerCluster | undefined;
  /** From now on they are not. */
  readonly forgetBefore: () => Promise<void>;
  readonly close: () => Promise<void>;
}

export interface MembershipOptions {
  readonly config: BrokerConfig;
  readonly certificates?: Certificates | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Where Consul is: this broker is registered there, and others are found. */
  readonly directory?: ConsulDirectory | undefined;
  /** Present if this broker migrates a folder; its profile then announces that. */
  readonly legacyFolder?: LegacyFolder | undefined;
}

const ASK_EVERY_MS = 250;
const TELL_EVERY_MS = 5_000;
const TELL_FIRST_MS = 1_000;
const PARTITIONS = 16;
const OTHER_OPTIONS =
  'no cluster is founded: others were started with another number of brokers or of --partitions';

/**
 * Resolves when this broker is a member: at once for one that is alone, or was one already.
 * @throws {Fault} as {@link openClusterFile}; `failed_precondition` when the folder belongs to a cluster that
 *   `--peers` does not name, or that has forgotten it.
 */
export async function openMembership(options: MembershipOptions): Promise<Membership> {
  const { config, certificates, clock, directory } = options;
  const { dataDir, peers, partitions = PARTITIONS, listen, clusterPort, bootstrapExpect } = config;
  const file = await openClusterFile(dataDir, certificates?.current.member.name);
  const member = profileOf(options, file.brokerId);
  directory?.enter(member, bootstrapExpect !== undefined);
  const size = bootstrapExpect ?? peers.length + 1;
  const addresses = addressesFor(options, file);
  const founder = new Founder(member, { expect: size, partitions, replicas: size });
  const greeter = new Greeter(certificates);
  const own: { founded?: Greeting; others?: OtherBrokers; control?: Control } = {};
  const greet = (asker: Asker): Greeting => {
    if (own.founded === undefined) return founder.greeting;
    const yours = own.control?.numberOf(asker);
    if (asker.clusterId === own.founded.founding?.clusterId && yours !== 0) own.others?.asked(asker);
    return { ...own.founded, yours, timeMs: clock.nowMs() };
  };
  const propose = async (proposal: Proposal): Promise<void> => {
    if (own.control === undefined) throw new Fault('unavailable', 'this broker is starting');
    await own.control.proposed(proposal);
  };
  const at = { host: listen, port: clusterPort, certificates, logger: options.logger };
  const stopListening = hasOthers(config) ? await listenForGreetings({ greet, propose }, at) : undefined;
  const close = async (): Promise<void> => {
    own.others?.close();
    greeter.close();
    await stopListening?.();
  };
  try {
    const entering = { ...options, founder, greeter, member, addresses };
    const { founding, nodeId } = await enter(entering, file);
    const self = { nodeId, member };
    const { clusterId } = founding;
    const others = new OtherBrokers({
      clusterId,
      self,
      greeter,
      peers: addresses,
      areCertified: certificates !== undefined,
      clock,
    });
    const answers = await greeter.ask(others.asker, addresses());
    if (file.founding !== undefined) checkOthers(answers.values(), founding);
    others.answered(answers.values());
    own.founded = { member, sees: [], founding, nodeId };
    own.others = others;
    const saved: ClusterFile = { ...file, founding, nodeId };
    if (file.founding === undefined) await saveClusterFile(dataDir, saved);
    void directory?.keep(founding);
    const keepLog = async (): Promise<void> => {
      if (file.hasLog !== true) await saveClusterFile(dataDir, { ...saved, hasLog: true });
    };
    const attach = (control: Control): void => void (own.control = control);
    const { before, ...settled } = saved;
    const forgetBefore = (): Promise<void> => saveClusterFile(dataDir, settled);
    const foundBy: FoundBy = bootstrapExpect !== undefined ? 'consul' : peers.length > 0 ? 'peers' : '';
    const told = { founding, nodeId, member, greeter, others, foundBy };
    return { ...told, attach, keepLog, before, forgetBefore, close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Where others may be asked who they are, as far as is known at a time. */
function addressesFor(
  { config: { peers, bootstrapExpect }, directory }: MembershipOptions,
  { founding, brokerId }: ClusterFile,
): () => readonly string[] {
  if (bootstrapExpect === undefined) return () => peers;
  // Members of then may be there still, and Consul away.
  const atFirst = founding?.members.filter(({ id }) => id !== brokerId) ?? [];
  const known = atFirst.map(({ addresses }) => addresses.cluster);
  return () => [...new Set([...(directory?.addresses ?? []), ...known])];
}

/** A founding member's number in Raft; 0 for none. */
export function numberOf({ members }: Founding, brokerId: string): NodeId {
  return members.findIndex(({ id }) => id === brokerId) + 1;
}

interface Entering extends MembershipOptions {
  readonly founder: Founder;
  readonly greeter: Greeter;
  readonly member: MemberProfile;
  /** Where others may be asked, as far as is known now. */
  readonly addresses: () => readonly string[];
}

/** Resolves when this broker is a member of a cluster, with its number there. */
async function enter(
  entering: Entering,
  file: ClusterFile,
): Promise<{ readonly founding: Founding; readonly nodeId: NodeId }> {
  const { config, founder, directory } = entering;
  const isInConsul = config.bootstrapExpect !== undefined;
  if (file.founding !== undefined && isInConsul) {
    const named = await directory?.founding().catch(() => undefined);
    if (named !== undefined && named.clusterId !== file.founding.clusterId)
      throw otherCluster(
        file.founding.clusterId,
        `Consul names ${named.clusterId}: an empty folder joins that one`,
      );
  }
  for (;;) {
    const founding =
      file.founding ??
      (isInConsul ? await foundInConsul(entering) : (founder.heard(new Map()) ?? (await found(entering))));
    checkPartitions(config, founding);
    const nodeId = file.nodeId ?? (numberOf(founding, file.brokerId) || (await join(entering, founding)));
    if (nodeId !== undefined) return { founding, nodeId };
  }
}

/** Resolves when Consul names a cluster, founded by this broker or by others. */
async function foundInConsul(entering: Entering): Promise<Founding> {
  const { clock, logger, founder, greeter, member, addresses } = entering;
  const directory = entering.directory as ConsulDirectory;
  const options = founder.greeting.options as FoundingOptions;
  // The first word comes soon.
  let toldMs = clock.monotonicMs() - TELL_EVERY_MS + TELL_FIRST_MS;
  for (;;) {
    let waitsFor: string;
    try {
      const decided = await directory.founding();
      if (decided !== undefined) return decided;
      const answers = [...(await greeter.ask({ member }, addresses())).values()];
      const greetings = answers.filter((answer) => answer !== undefined);
      // Consul may have lost what it was told of a cluster that is there.
      const there = greetings.find(({ founding }) => founding !== undefined)?.founding;
      const founding = there ?? proposedFounding([founder.greeting, ...greetings], options);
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
      waitsFor = `waiting for Consul, which names the other brokers: ${toFault(error).detail}`;
    }
    if (clock.monotonicMs() - toldMs >= TELL_EVERY_MS) {
      toldMs = clock.monotonicMs();
      logger.warn({}, waitsFor);
    }
    await sleep(clock, ASK_EVERY_MS);
  }
}

async function found({ clock, logger, config, founder, greeter, member }: Entering): Promise<Founding> {
  let toldMs = clock.monotonicMs();
  for (;;) {
    const answers = await greeter.ask({ member }, config.peers);
    if ([...answers.values()].some((one) => one?.member.id === member.id)) throw ownPeer();
    const founding = founder.heard(answers);
    if (founding !== undefined) return founding;
    if (clock.monotonicMs() - toldMs >= TELL_EVERY_MS) {
      toldMs = clock.monotonicMs();
      const silent = config.peers.filter((address) => answers.get(address) === undefined);
      const { differing } = founder;
      if (differing.length === 0) logger.info({ silent }, 'waiting for the other brokers');
      else logger.warn({ silent, differing }, OTHER_OPTIONS);
    }
    await sleep(clock, ASK_EVERY_MS);
  }
}

/** Asks the members to take this broker in. @returns its number; undefined when Consul names them no more. */
async function join(
  { clock, logger, config, directory, addresses, greeter, member }: Entering,
  founding: Founding,
): Promise<NodeId | undefined> {
  const { clusterId } = founding;
  logger.info({ clusterId }, 'joining a cluster');
  let toldMs = clock.monotonicMs();
  for (;;) {
    const answers = await greeter.ask({ member }, addresses());
    for (const [address, greeting] of answers) {
      if (greeting?.founding?.clusterId !== clusterId) continue;
      if (greeting.yours !== undefined) return greeting.yours;
      const proposal = { clusterId, entry: { kind: 'join', member }, isHandedOn: false } as const;
      await greeter.propose(address, proposal).catch((error: unknown) => {
        logger.warn({ address, fault: toFault(error).message }, 'not taken in yet');
      });
    }
    const isThere = [...answers.values()].some((greeting) => greeting?.founding?.clusterId === clusterId);
    if (isThere) toldMs = clock.monotonicMs();
    else if (clock.monotonicMs() - toldMs >= TELL_EVERY_MS) {
      toldMs = clock.monotonicMs();
      logger.warn(
        { clusterId },
        'no broker answers of the cluster to join; if it is gone for good, delete its key in Consul',
      );
      const named = await directory?.founding().catch(() => founding);
      if (config.bootstrapExpect !== undefined && named?.clusterId !== clusterId) return undefined;
    }
    await sleep(clock, ASK_EVERY_MS);
  }
}

/** @throws {Fault} when `--partitions` asks for what the cluster cannot have any more. */
function checkPartitions({ partitions: asked }: BrokerConfig, { partitions }: Founding): void {
  if (asked === undefined || asked === partitions) return;
  const detail = `the cluster was founded with ${partitions} partitions, and --partitions says ${asked}`;
  throw new Fault('failed_precondition', detail, { reason: 'other_partitions' });
}

/** @throws {Fault} when all that answer are of another cluster, or this one has forgotten the broker. */
function checkOthers(answers: Iterable<Greeting | undefined>, { clusterId }: Founding): void {
  const others = [...answers].filter((one) => one?.founding !== undefined);
  const ours = others.filter((one) => one?.founding?.clusterId === clusterId);
  const whose = `the data folder belongs to the cluster ${clusterId}`;
  if (ours.some((one) => one?.yours === 0)) {
    const detail = `${whose}, which has forgotten it; an empty folder joins it as another broker`;
    throw new Fault('failed_precondition', detail, { reason: 'forgotten_member' });
  }
  const [other] = others;
  if (other === undefined || ours.length > 0) return;
  throw otherCluster(clusterId, `--peers names brokers of ${other.founding?.clusterId}`);
}

function otherCluster(clusterId: string, named: string): Fault {
  const detail = `the data folder belongs to the cluster ${clusterId}, and ${named}`;
  return new Fault('failed_precondition', detail, { reason: 'other_cluster' });
}

function profileOf({ config, legacyFolder }: MembershipOptions, id: string): MemberProfile {
  const {
    listen,
    advertise = reachableAddress(listen),
    clusterPort,
    raftPort,
    grpcPort,
    httpPort,
    zone,
  } = config;
  const at = (port: number): string => authorityOf(advertise, port);
  const addresses = { cluster: at(clusterPort), raft: at(raftPort), grpc: at(grpcPort), http: at(httpPort) };
  return {
    id,
    addresses,
    zone,
    weight: 1,
    version: CLUSTER_VERSION,
    ...(legacyFolder && { isMigrating: true }),
  };
}

function ownPeer(): Fault {
  const detail = '--peers names this broker itself; it takes the others only';
  return new Fault('failed_precondition', detail, { reason: 'own_peer' });
}
