/** Starts a deployment with its probes. */
import { orderBrokers } from '@ringwatch/broker-client';
import { partitionOf } from '@ringwatch/hash-ring';
import { within } from '../scenario.ts';
import { Backends } from './backends.ts';
import { Deployment } from './deployment.ts';
import { Journal } from './journal.ts';
import { Lan } from './lan.ts';
import { Observer } from './observer.ts';
import { PacketFilter } from './packet-filter.ts';
import { AGENTS, BROKERS, GATEWAYS, PORTS, TARGET, type Machine, type Plan } from './plan.ts';
import { Probes } from './probes.ts';
import { Sender } from './sender.ts';
import { eventually } from './wait.ts';
import { Webhook } from './webhook.ts';

export const SETTLED_WITHIN_MS = 120_000;
const NAME_CANDIDATES = 10_000;

export interface Site {
  readonly plan: Plan;
  readonly lan: Lan;
  readonly filter: PacketFilter;
  /** Its servers run only with the store `redis`. */
  readonly backends: Backends;
  readonly deployment: Deployment;
  readonly observer: Observer;
  readonly journal: Journal;
  readonly webhook: Webhook;
  readonly probes: Probes;
}

export async function startSite(plan: Plan): Promise<Site> {
  const lan = new Lan(plan);
  await lan.connect();
  const filter = new PacketFilter(lan);
  await filter.reset();
  const journal = new Journal(plan.logFolder);
  const webhook = new Webhook(journal);
  await webhook.listen(lan.addressOf('client'));

  const backends = new Backends(lan);
  const deployment = new Deployment(plan, lan);
  const sections = plan.backends && backends.inventory;
  if (plan.backends !== undefined) await backends.start(plan.backends);
  await deployment.generate(sections);
  if (plan.backends !== undefined) await backends.createLogins();
  await Promise.all([deployment.start('sync'), ...BROKERS.map((broker) => deployment.start(broker))]);
  const observer = new Observer(lan);
  let leaders: readonly string[] = [];
  await eventually('the cluster to form', SETTLED_WITHIN_MS, async () => {
    leaders = (await observer.readLeaders()).preferred;
  });

  // An agent writes to the leader of its partition, so its name can be chosen only now.
  const agents = new Map(
    AGENTS.map((machine, i) => [machine, findHostOn(lan, leaders, BROKERS[i] as Machine, machine)]),
  );
  for (const [machine, host] of agents) deployment.names.set(machine, host);
  await deployment.generate(sections);
  await Promise.all([...GATEWAYS, ...AGENTS].map((machine) => deployment.start(machine)));
  const probes = new Probes(journal, observer, createSenders(lan, leaders, observer));
  await within(SETTLED_WITHIN_MS, 'the first write', probes.start(agents));
  return { plan, lan, filter, backends, deployment, observer, journal, webhook, probes };
}

/** `direct` writes to a partition of the target, and `forwarded` to all partitions through the target. */
function createSenders(lan: Lan, leaders: readonly string[], { credentials }: Observer): Map<string, Sender> {
  const key = findHostOn(lan, leaders, TARGET, 'direct');
  const options = { brokers: listBrokers(lan), key, credentials };
  const hosts = leaders.map((leader, partition) =>
    findName(`p${partition}-${leader}`, (name) => partitionOf(name, leaders.length) === partition),
  );
  return new Map([
    ['direct', new Sender([key], options)],
    ['forwarded', new Sender(hosts, { ...options, directWrites: false })],
  ]);
}

/** Returns a host id that prefers `broker`, in the first partition that this broker leads. */
function findHostOn(lan: Lan, leaders: readonly string[], broker: Machine, stem: string): string {
  return findName(stem, (name) => {
    if (partitionOf(name, leaders.length) !== leaders.indexOf(broker)) return false;
    return orderBrokers(listBrokers(lan), name)[0] === lan.endpointOf(broker, PORTS.brokerGrpc);
  });
}

function findName(stem: string, isSuitable: (name: string) => boolean): string {
  for (let i = 0; i < NAME_CANDIDATES; i++) if (isSuitable(`${stem}-${i}`)) return `${stem}-${i}`;
  throw new Error(`cannot find a host id for ${stem} among ${NAME_CANDIDATES} candidates`);
}

function listBrokers(lan: Lan): string[] {
  return BROKERS.map((broker) => lan.endpointOf(broker, PORTS.brokerGrpc));
}
