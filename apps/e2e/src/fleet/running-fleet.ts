/** Three brokers with default settings, a config-sync, a gateway, and agents that report every second. */
import { readFileSync, writeFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ChildApp } from '@ringwatch/testing';
import { ready } from '../chaos/clusters.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { until } from '../until.ts';
import { countSamples } from './count-samples.ts';
import { AGENT } from './host-models.ts';
import { openIngestStream, ReportSource, SimulatedAgents, type AgentStream } from './simulated-agents.ts';
import { hangFileIn } from './slow-faults.ts';

export interface FleetOptions {
  readonly checkout: string;
  readonly folder: string;
  readonly hosts: number;
  /** The history that precedes the agents' first report. */
  readonly minutes: number;
}

const BROKERS = 3;
const DAY_MS = 86_400_000;
/** The clock begins at 12:02, so that no hour is sealed for 28 minutes. */
const START_OF_DAY_MS = (12 * 60 + 2) * 60_000;
const SECONDS_IN_FLIGHT = 8;
const PRELOADS = [
  new URL('../upgrade/shifted-clock.ts', import.meta.url),
  new URL('./hang-preload.ts', import.meta.url),
];

export class RunningFleet {
  readonly options: FleetOptions;
  cluster!: BrokerCluster;
  configSync!: ChildApp;
  gateway!: ChildApp;
  /** Called with the time that an agent has waited for an acknowledgement. */
  onAcknowledged = (_waitedMs: number): void => undefined;
  readonly #startMs = (Math.floor(Date.now() / DAY_MS) - 1) * DAY_MS + START_OF_DAY_MS;
  readonly #offsetMs = this.#startMs - Date.now();
  readonly #firstMs: number;
  readonly #stopped = new AbortController();
  #backfilled = 0;
  #agents!: SimulatedAgents;
  #reporting!: Promise<void>;

  private constructor(options: FleetOptions) {
    this.options = options;
    this.#firstMs = this.#startMs - 60_000 * options.minutes;
  }

  static async start(options: FleetOptions): Promise<RunningFleet> {
    const fleet = new RunningFleet(options);
    await fleet.#startServers();
    await fleet.#backfill();
    await fleet.#startAgents();
    return fleet;
  }

  get prometheusUrl(): string {
    return `${this.gateway.http}/prometheus`;
  }

  nowMs(): number {
    return Date.now() + this.#offsetMs;
  }

  /** Resolves when the brokers have acknowledged all reports of at least a second ago. */
  caughtUp(): Promise<void> {
    return until('the acknowledgements', () => this.#agents.backlog <= this.options.hosts);
  }

  /** Stops the agents. @throws unless a query finds every report. */
  async stopAndCheck(): Promise<void> {
    const { hosts } = this.options;
    this.#stopped.abort();
    await this.#reporting;
    await until('the last acknowledgements', () => this.#agents.backlog === 0);
    this.#agents.close();
    const expected = hosts * this.#backfilled + this.#agents.acknowledged;
    const rangeSeconds = 60 + (this.nowMs() - this.#firstMs) / 1_000;
    const found = await countSamples(this.prometheusUrl, { hosts, names: [AGENT.load], rangeSeconds });
    if (found !== expected) throw new Error(`a query found ${found} of ${expected} acknowledged reports`);
  }

  async #startServers(): Promise<void> {
    const { checkout, folder } = this.options;
    const preloads = PRELOADS.map((url) => compile(url, folder));
    const variables = {
      // As in the launcher and the images.
      MALLOC_ARENA_MAX: '2',
      MALLOC_MMAP_THRESHOLD_: '262144',
      MALLOC_TRIM_THRESHOLD_: '4194304',
      NODE_OPTIONS: preloads.map((path) => `--import=${path}`).join(' '),
      FIXTURE_CLOCK_OFFSET_MS: String(this.#offsetMs),
      HANG_FILE: hangFileIn(folder),
    };
    const under = ['env', ...Object.entries(variables).map((pair) => pair.join('='))];
    const mainOf = (app: string): string => join(checkout, 'apps', app, 'bundle/main.js');
    const start = (app: string, flags: readonly string[]): Promise<ChildApp> => {
      const args = ['--http-port=0', `--data-dir=${join(folder, app)}`, ...flags];
      return ChildApp.start({ main: mainOf(app), args, under, log: join(folder, `${app}.log`) });
    };
    this.configSync = await start('config-sync', ['--grpc-port=0']);
    const consul = `--consul-url=${this.configSync.http}`;
    this.cluster = await BrokerCluster.start(BROKERS, folder, [consul], { main: mainOf('broker'), under });
    await Promise.all(this.cluster.brokers.map(ready));
    const brokers = this.#addresses.map((address) => `--brokers=${address}`);
    this.gateway = await start('visualization-gateway', [...brokers, consul]);
  }

  get #addresses(): string[] {
    return this.cluster.brokers.map(({ grpc }) => grpc);
  }

  /** Sends each second of all hosts as one batch, until the present. */
  async #backfill(): Promise<void> {
    const stream = openIngestStream(0, { brokers: this.#addresses, sharesCommits: false });
    const sources = Array.from({ length: this.options.hosts }, (_, i) => new ReportSource(i, this.#firstMs));
    const sendSeconds = async (): Promise<void> => {
      while (this.#firstMs + 1_000 * this.#backfilled < this.nowMs()) {
        const step = this.#backfilled++;
        await stream.send(sources.map((source) => source.reportAt(step)));
      }
    };
    await Promise.all(Array.from({ length: SECONDS_IN_FLIGHT }, sendSeconds));
    stream.close();
  }

  async #startAgents(): Promise<void> {
    const connect = (host: number): AgentStream =>
      this.#timed(openIngestStream(host, { brokers: this.#addresses }));
    const options = { connect, firstMs: this.#firstMs, firstStep: this.#backfilled };
    this.#agents = new SimulatedAgents(this.options.hosts, options);
    this.#reporting = this.#report();
    await Promise.race([this.#reporting, until('the agents', () => this.#agents.steps > 2)]);
    await this.caughtUp();
  }

  async #report(): Promise<void> {
    while (!this.#stopped.signal.aborted) {
      const dueMs = this.#firstMs + 1_000 * (this.#backfilled + this.#agents.steps);
      await delay(Math.max(0, dueMs - this.nowMs()));
      this.#agents.report();
    }
  }

  #timed(stream: AgentStream): AgentStream {
    const send: AgentStream['send'] = async (reports) => {
      const startMs = performance.now();
      await stream.send(reports);
      this.onAcknowledged(performance.now() - startMs);
    };
    return { ...stream, send };
  }
}

/** A preload in TypeScript would add the memory of the type stripper to every thread. */
function compile(source: URL, folder: string): string {
  const path = join(folder, `${basename(source.pathname, '.ts')}.mjs`);
  writeFileSync(path, stripTypeScriptTypes(readFileSync(source, 'utf8')));
  return path;
}
