/**
 * The capacity trial: simulated agents report to one broker over TLS for 25 minutes, and the broker restarts
 * once. It has no size flag, the built-in rules and a viewer of all hosts.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { LiveClient } from '@ringwatch/live-client';
import { preferSpeed } from '@ringwatch/service';
import { ChildApp } from '@ringwatch/testing';
import { freePort } from '../../../../tools/services/index.mjs';
import { certificateFlags, certifyAll, uncertifyAll } from '../certified.ts';
import type { Scenario } from '../chaos/scenario.ts';
import type { Trial } from '../chaos/trial.ts';
import { clientCredentials } from '../client-credentials.ts';
import { anonymousMibOf, cpuSecondsOf } from '../process-usage.ts';
import { ROOT } from '../system.ts';
import { until } from '../until.ts';
import { countSamples } from './count-samples.ts';
import { AGENT } from './host-models.ts';
import { repeat } from './schedule.ts';
import { openIngestStream, SimulatedAgents, type AgentStream } from './simulated-agents.ts';

const HOSTS = 2_000;
const MINUTES = 25;
const MINUTES_BEFORE_RESTART = 14;
/** The backlog counts as drained at this many reports per agent. */
const DRAINED_REPORTS = 2;

export const capacity: Scenario = {
  rounds: 1,
  stores: ['embedded'],
  unguarded: 'it always uses TLS',
  limitMs: 45 * 60_000,
  async run(trial, _rounds, flags) {
    trial.useDefaults({
      MALLOC_ARENA_MAX: '2',
      MALLOC_MMAP_THRESHOLD_: '262144',
      MALLOC_TRIM_THRESHOLD_: '4194304',
    });
    // Full collections otherwise take a quarter of the agents' CPU.
    preferSpeed();
    await certifyAll();
    trial.onEnd(uncertifyAll);
    const run = new CapacityRun(
      trial,
      Number(flags.hosts ?? trial.scaled(HOSTS)),
      flags['release-dir'] ?? ROOT,
    );
    await run.run();
  },
};

function connectTo(broker: string): (host: number) => AgentStream {
  const options = { brokers: [broker], credentials: clientCredentials() };
  return (host) => openIngestStream(host, options);
}

class CapacityRun {
  readonly #trial: Trial;
  readonly #hosts: number;
  readonly #checkout: string;
  /** The hosts for which the receiver got a `HostOffline` alert. */
  readonly #paged = new Set<string>();
  /** The hosts whose reports the viewer received in the current minute. */
  readonly #viewed = new Set<string>();

  constructor(trial: Trial, hosts: number, checkout: string) {
    this.#trial = trial;
    this.#hosts = hosts;
    this.#checkout = checkout;
  }

  async run(): Promise<void> {
    const trial = this.#trial;
    const hosts = this.#hosts;
    const brokerFlags = await this.#brokerFlags();
    let broker = await this.#start('broker', brokerFlags);
    const gatewayFlags = ['--http-port', '0', '--brokers', broker.grpc];
    gatewayFlags.push(...(await certificateFlags('gateway', 'gateway')));
    const gateway = await this.#start('visualization-gateway', gatewayFlags);
    this.#watch(gateway);
    const firstMs = 1_000 * Math.ceil(Date.now() / 1_000 + 1);
    const agents = new SimulatedAgents(hosts, { connect: connectTo(broker.grpc), firstMs });
    trial.onEnd(() => agents.close());
    const over = new AbortController();
    trial.onEnd(() => over.abort());
    const reporting = repeat(firstMs, AGENT.intervalMs, over.signal, () => agents.report());
    for (let minute = 1; minute <= trial.scaled(MINUTES); minute++) {
      await Promise.race([reporting, this.#observeMinute(minute, broker, agents)]);
      if (minute !== trial.scaled(MINUTES_BEFORE_RESTART)) continue;
      const stoppedMs = performance.now();
      await broker.stop();
      broker = await this.#start('broker', brokerFlags);
      trial.say(`the broker restarted in ${Math.round((performance.now() - stoppedMs) / 1_000)} s`);
    }
    await until('the backlog to drain', () => agents.backlog <= DRAINED_REPORTS * hosts, {
      timeoutMs: 5_000,
    });
    over.abort();
    await until('the last acknowledgements', () => agents.backlog === 0);
    await this.#check(gateway, agents);
  }

  async #brokerFlags(): Promise<string[]> {
    const ports = ['--http-port', '0', '--grpc-port', String(await freePort())];
    const receiver = ['--webhook-url', await this.#receivePages()];
    return [...ports, ...receiver, ...(await certificateFlags('broker', 'alone'))];
  }

  #start(app: string, flags: readonly string[]): Promise<ChildApp> {
    const folder = join(this.#trial.folder, app);
    const main = join(this.#checkout, 'apps', app, 'bundle/main.js');
    return ChildApp.start({ main, args: [...flags, '--data-dir', folder], log: `${folder}.log` });
  }

  /** @returns the URL of the webhook. */
  async #receivePages(): Promise<string> {
    const record = (body: string): void => {
      const { alerts } = JSON.parse(body) as { alerts: { labels: Record<string, string> }[] };
      for (const { labels } of alerts)
        if (labels['alertname'] === 'HostOffline') this.#paged.add(labels['instance'] ?? '');
    };
    const server = createServer((request, response) => {
      void text(request)
        .then(record)
        .finally(() => response.end());
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    this.#trial.onEnd(() => server.close().closeAllConnections());
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  }

  #watch(gateway: ChildApp): void {
    const client = new LiveClient({ gateways: [gateway.http] });
    this.#trial.onEnd(() => client.close());
    client.listen(
      { hosts: { globs: ['host-*'] }, metrics: { names: [AGENT.load] } },
      {
        event: (event) => {
          if (event.type === 'reports') for (const { host } of event.reports) this.#viewed.add(host);
        },
        error: (fault) => this.#trial.say(`the viewer failed: ${fault.message}`),
        end: () => undefined,
      },
    );
  }

  async #observeMinute(minute: number, { pid }: ChildApp, agents: SimulatedAgents): Promise<void> {
    const pids = [pid, process.pid];
    const before = pids.map(cpuSecondsOf);
    this.#viewed.clear();
    await delay(60_000);
    const [broker, generator] = pids.map((one, i) =>
      ((cpuSecondsOf(one) - (before[i] as number)) / 60).toFixed(2),
    );
    const usage = `the broker used ${broker} cores and ${Math.round(anonymousMibOf(pid))} MiB`;
    const progress = `${agents.backlog} reports wait, and the viewer saw ${this.#viewed.size} hosts`;
    this.#trial.say(`minute ${minute}: ${usage}, and the agents ${generator} cores; ${progress}`);
    if (this.#paged.size > 0) throw new Error(`${this.#paged.size} hosts paged as offline`);
  }

  /** A report is stored whole, so one of its series proves it. */
  async #check(gateway: ChildApp, { steps, acknowledged }: SimulatedAgents): Promise<void> {
    const hosts = this.#hosts;
    const paged = this.#paged.size;
    const options = { hosts, names: [AGENT.load], rangeSeconds: steps + 600 };
    const found = await countSamples(`${gateway.http}/prometheus`, options);
    const line =
      `queries find ${found} of ${acknowledged} reports, ${paged} hosts paged as offline, ` +
      `and the viewer saw ${this.#viewed.size} of ${hosts} hosts`;
    if (found !== acknowledged || paged > 0 || this.#viewed.size < hosts) throw new Error(line);
    this.#trial.say(line);
  }
}
