/**
 * Runs production clients against production hubs on virtual time. Each round injects faults while hosts
 * report. It then heals all faults and waits until every consumer agrees with the log.
 */
import { CLOSE_FROM_BYTES, CONFLATE_FROM_BYTES, REPLAY_WINDOW_MS } from '@ringwatch/live';
import { LiveClient } from '../live-client.ts';
import { Brokers } from './brokers.suite.ts';
import { Consumer } from './consumer.suite.ts';
import { Gateway, isWebHost } from './gateway.suite.ts';
import { Network } from './network.suite.ts';
import { SampleConsumer } from './sample-consumer.suite.ts';
import { World } from './world.suite.ts';

const ADDRESSES = ['gateway-a', 'gateway-b'];
const ROUNDS = 5;
const WRITE_EVERY_MS = 120;
const WRITES_PER_ROUND = 100;
const CONVERGE_MS_MAX = 90_000;

/** `network` has only faults that must cause neither a reset nor a skipped report. */
export type Profile = 'network' | 'all';

interface Viewer {
  readonly client: LiveClient;
  readonly network: Network;
  readonly consumers: readonly Consumer[];
  readonly samples: SampleConsumer;
}

class Simulation {
  readonly #brokers: Brokers;
  readonly #gateways = new Map<string, Gateway>();
  readonly #viewers: Viewer[] = [];
  /** The functions that end the current faults. */
  readonly #remedies = new Set<() => void>();

  constructor(
    private readonly world: World,
    private readonly profile: Profile,
  ) {
    this.#brokers = new Brokers(world);
    for (const address of ADDRESSES) this.#startGateway(address);
  }

  async run(): Promise<void> {
    const { world } = this;
    await world.advance(3_000);
    this.#viewers.push(this.#openViewer('all', ADDRESSES), this.#openViewer('web', ADDRESSES.toReversed()));
    await world.advance(1_000);
    for (let round = 0; round < ROUNDS; round++) {
      const faults = [...this.#networkFaults(), ...(this.profile === 'all' ? this.#otherFaults() : [])];
      const enabled = faults.filter(() => world.chance(0.5));
      for (let write = 0; write < WRITES_PER_ROUND; write++) {
        this.#brokers.write();
        this.#brokers.samples.write();
        if (enabled.length > 0 && world.chance(0.12)) world.pick(enabled)(world.pick(this.#viewers));
        await world.advance(WRITE_EVERY_MS);
      }
      if (this.profile === 'all' && world.chance(0.05)) await this.#outlastReplayWindow();
      for (const remedy of this.#remedies) remedy();
      await this.#converge();
    }
  }

  #startGateway(address: string): void {
    const replayBytes = this.profile === 'all' && this.world.chance(0.2) ? 100_000 : undefined;
    this.#gateways.set(address, new Gateway(this.world, this.#brokers, replayBytes));
  }

  #openViewer(scope: 'all' | 'web', gateways: readonly string[]): Viewer {
    const { world } = this;
    const network = new Network(world, this.#gateways, scope);
    network.loss = world.pick([0, 0.05, 0.3]);
    const client = new LiveClient({ gateways, ...network.ports, clock: world, random: world.random });
    let previous = client.state.transport;
    client.onState(({ transport }) => {
      if (transport !== undefined && transport !== previous) world.count(transport);
      previous = transport;
    });
    const inScope = (host: string): boolean => scope === 'all' || isWebHost(host);
    const filters = { hosts: { globs: ['*-1', '*-2'] }, metrics: { globs: ['m0', 'm1*'] } };
    const consumers = [
      new Consumer(world, client.subscribe({}, { queueReportsMax: 40 }), inScope),
      new Consumer(world, client.subscribe(filters), (host) => inScope(host) && /-[12]$/.test(host)),
    ];
    const samples = new SampleConsumer(world, this.#brokers.samples, client.subscribeSamples(), inScope);
    return { client, network, consumers, samples };
  }

  #networkFaults(): ((viewer: Viewer) => void)[] {
    const { world } = this;
    return [
      ({ network }) => network.cut(world.chance(0.2)),
      () => this.#during((on) => (this.#brokers.samples.unreachable = on ? 0 : undefined)),
      ({ network }) => this.#during((on) => (network.udpBlocked = on)),
      ({ client }) => this.#during((on) => client.setTransport(on ? 'websocket' : 'auto')),
      ({ consumers: [consumer] }) => this.#during((on) => consumer && (consumer.stalled = on)),
      () => {
        const feed = world.pick(this.#anyGateway().feeds);
        this.#during((on) => (feed.stalled = on), 2_000);
      },
    ];
  }

  #otherFaults(): ((viewer: Viewer) => void)[] {
    const { world } = this;
    return [
      () => this.#restartGateway(world.pick(ADDRESSES)),
      () => this.#brokers.samples.trim(),
      ({ network }) => {
        const bytes = world.chance(0.8) ? CONFLATE_FROM_BYTES : CLOSE_FROM_BYTES;
        this.#during((on) => (network.backlogBytes = on ? bytes : 0));
      },
      ({ consumers }) => {
        const { events } = world.pick(consumers);
        this.#during((on) => events.setEveryMs(on ? 1_000 : 0));
      },
      () => {
        const { feeds } = this.#anyGateway();
        this.#during((on) => feeds.map((feed) => (feed.stalled = on)), 15_000);
      },
      ({ network }) => {
        const lagMs = world.pick([1_000, 3_000, 12_000]);
        const { feeds } = this.#anyGateway();
        this.#during((on) => feeds.map((feed) => (feed.lagMs = on ? lagMs : 0)), 60_000);
        world.after(world.below(4_000), () => network.cut(false));
      },
      () => {
        if (world.chance(0.2)) this.#brokers.logId += '+';
        else world.pick(this.#anyGateway().feeds).losePosition();
      },
    ];
  }

  #anyGateway(): Gateway {
    return this.world.pick([...this.#gateways.values()]);
  }

  #restartGateway(address: string): void {
    const gateway = this.#gateways.get(address);
    if (gateway?.running !== true) return;
    this.world.count('restart');
    // A killed gateway sends no `closing` frame.
    if (this.world.chance(0.5)) for (const { network } of this.#viewers) network.cut(false, gateway);
    this.#during((on) => (on ? gateway.stop() : this.#startGateway(address)));
  }

  /** Switches a fault on, and off after a random time or at the end of the round. */
  #during(set: (on: boolean) => unknown, durationMsMax = 6_000): void {
    const remedy = (): void => {
      if (this.#remedies.delete(remedy)) set(false);
    };
    this.#remedies.add(remedy);
    set(true);
    this.world.after(this.world.below(durationMsMax), remedy);
  }

  /** Stalls the consumers until the gateways have evicted the entries after their positions. */
  async #outlastReplayWindow(): Promise<void> {
    const consumers = this.#viewers.flatMap((viewer) => viewer.consumers);
    for (let elapsedMs = 0; elapsedMs < REPLAY_WINDOW_MS + 15_000; elapsedMs += 200) {
      for (const consumer of consumers) consumer.stalled = true;
      this.#brokers.write();
      await this.world.advance(200);
    }
    for (const consumer of consumers) consumer.stalled = false;
  }

  async #converge(): Promise<void> {
    const consumers = this.#viewers.flatMap((viewer) => viewer.consumers);
    const checked = [...consumers, ...this.#viewers.map(({ samples }) => samples)];
    for (let waitedMs = 0; ; waitedMs += 500) {
      await this.world.advance(500);
      let isComplete = true;
      for (const [index, consumer] of checked.entries()) {
        const difference = consumer.difference(this.#brokers);
        const needless = this.profile === 'network' && consumer.announced !== undefined;
        const problem =
          consumer.violation ??
          (needless ? `a network fault caused a reset or gap (${consumer.announced})` : undefined) ??
          (waitedMs >= CONVERGE_MS_MAX ? difference : undefined);
        if (problem !== undefined) throw new Error(`consumer ${index}: ${problem}`);
        isComplete &&= difference === undefined;
      }
      if (isComplete) break;
    }
    for (const consumer of consumers) consumer.checkpoint();
  }
}

/** Returns the counts of the run. @throws {Error} with the seed if an invariant is violated. */
export async function simulate(seed: number, profile: Profile): Promise<Record<string, number>> {
  const world = new World(seed);
  try {
    await new Simulation(world, profile).run();
  } catch (error) {
    throw new Error(`seed ${seed} (${profile}) at ${world.monotonicMs()} ms: ${String(error)}`, {
      cause: error,
    });
  }
  return world.counts;
}
