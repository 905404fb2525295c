/** Reads the state of the deployed processes. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, get } from 'node:https';
import { text } from 'node:stream/consumers';
import { BrokerQueries } from '@ringwatch/broker-client';
import type { Cluster } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import { tokenCredentials } from '@ringwatch/tls/grpc';
import { CA_FILE, TOKEN_FILE } from './deployment.ts';
import type { QueryResponse } from './judge.ts';
import type { Lan } from './lan.ts';
import { BROKERS, PORTS, TARGET, type Machine } from './plan.ts';

/** The pool closes idle connections soon, because a fault may have killed them. */
const IDLE_TIMEOUT_MS = 3_000;
const STATUS_TIMEOUT_MS = 10_000;
/** Longer than the permitted pause, so that the probe's own retry cannot rescue a stuck query. */
const QUERY_TIMEOUT_MS = 30_000;

interface GatewayBrokers {
  readonly state: string;
  /** The broker that sent the live feed's latest snapshot. */
  readonly httpAddress: string | null;
  readonly queries: Readonly<Record<string, string>>;
}

function isBroker(machine: Machine): boolean {
  return BROKERS.some((broker) => broker === machine);
}

export class Observer {
  readonly ca = readFileSync(CA_FILE, 'utf8');
  readonly token = readFileSync(TOKEN_FILE, 'utf8').trim();
  readonly credentials = tokenCredentials({ tokenFile: TOKEN_FILE, authority: CA_FILE, clock: systemClock });
  readonly #lan: Lan;
  readonly #agent: Agent;

  constructor(lan: Lan) {
    this.#lan = lan;
    const localAddress = lan.observerAddress;
    this.#agent = new Agent({ keepAlive: true, timeout: IDLE_TIMEOUT_MS, ca: this.ca, localAddress });
  }

  /** Returns the base URL of a broker or gateway. */
  urlOf(machine: Machine): string {
    return `https://${this.#lan.endpointOf(machine, isBroker(machine) ? PORTS.brokerHttp : PORTS.gateway)}`;
  }

  /** @returns the body. @throws unless the status is 200. */
  async read(machine: Machine, path: string, timeoutMs = STATUS_TIMEOUT_MS): Promise<string> {
    const headers = { authorization: `Bearer ${this.token}` };
    const options = { agent: this.#agent, headers, signal: AbortSignal.timeout(timeoutMs) };
    const request = get(`${this.urlOf(machine)}${path}`, options);
    // An error after the headers also fails the read of the body.
    request.on('error', () => undefined);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const body = await text(response);
    assert(response.statusCode === 200, `${machine} returned ${response.statusCode}: ${body}`);
    return body;
  }

  /** An agent listens only on its machine's loopback address. */
  readAgent(machine: Machine, path: string): Promise<string> {
    const limit = ['--max-time', String(STATUS_TIMEOUT_MS / 1_000)];
    return this.#lan.run(machine, 'curl', '-sS', ...limit, `http://127.0.0.1:${PORTS.agent}${path}`);
  }

  /** Queries a gateway, or the replicas of one broker. @param time Unix seconds. */
  query(machine: Machine, query: string, time: number): Promise<QueryResponse> {
    return isBroker(machine)
      ? this.#queryBroker(machine, query, time)
      : this.#queryGateway(machine, query, time);
  }

  async #queryBroker(broker: Machine, expression: string, time: number): Promise<QueryResponse> {
    const brokers = [this.#lan.endpointOf(broker, PORTS.brokerGrpc)];
    const client = new BrokerQueries({ brokers, credentials: this.credentials });
    const request = { expression, startMs: time * 1_000, endMs: time * 1_000, noCache: true };
    const response = await client.query(request).finally(() => client.close());
    return { data: response.json() as QueryResponse['data'], warnings: response.warnings };
  }

  async #queryGateway(gateway: Machine, query: string, time: number): Promise<QueryResponse> {
    const parameters = new URLSearchParams({ query, time: String(time), nocache: '1' });
    const path = `/prometheus/api/v1/query?${parameters.toString()}`;
    return JSON.parse(await this.read(gateway, path, QUERY_TIMEOUT_MS)) as QueryResponse;
  }

  async readGateway(gateway: Machine): Promise<GatewayBrokers> {
    const status = JSON.parse(await this.read(gateway, '/api/v1/status')) as { brokers: GatewayBrokers };
    return status.brokers;
  }

  /**
   * Returns the names of each partition's current and preferred leader.
   * @throws unless every broker is active and ready, and every partition has a leader and all replicas.
   */
  async readLeaders(): Promise<{ current: string[]; preferred: string[] }> {
    for (const broker of BROKERS) await this.read(broker, '/readyz');
    const { members, partitions } = JSON.parse(await this.read(TARGET, '/api/v1/cluster')) as Cluster;
    for (const { name, state } of members) assert(state === 'active', `${name} is ${state}`);
    const isReplicated = partitions.every(({ replicas }) => replicas.length === BROKERS.length);
    assert(partitions.length > 0 && isReplicated, 'a partition lacks a replica');
    const findName = (leader: string | undefined): string =>
      members.find(({ id }) => id === leader)?.name ?? assert.fail('a partition has no leader');
    return {
      current: partitions.map(({ leader }) => findName(leader)),
      preferred: partitions.map(({ wanted }) => findName(wanted[0])),
    };
  }

  /** Returns the elections in all Raft groups, including leadership transfers. */
  async countElections(): Promise<number> {
    const pages = await Promise.all(BROKERS.map((broker) => this.read(broker, '/metrics')));
    return pages.reduce((sum, page) => sum + parseCounter(page, 'ringwatch_elections_total'), 0);
  }
}

export function parseCounter(exposition: string, name: string): number {
  const match = new RegExp(`^${name}(?:\\{.*\\})? (\\S+)`, 'm').exec(exposition);
  assert(match !== null, `the metric ${name} is missing`);
  return Number(match[1]);
}
