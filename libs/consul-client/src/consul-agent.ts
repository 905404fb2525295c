/** Operator calls to a Consul agent: the API equivalents of the `consul` commands. */
import { randomBytes } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { createInterface } from 'node:readline';
import { Fault, toFault } from '@ringwatch/kernel';
import { linkOf, type ConsulLink, type LinkOptions } from './link/consul-link.ts';
import { byPath, type Send } from './link/npm-consul.ts';
import { endable } from './watch/endable.ts';
import { eventOf, type UserEvent } from './watch/user-events.ts';

export type MemberStatus = 'alive' | 'leaving' | 'left' | 'failed' | 'unknown';

export interface ConsulMember {
  readonly name: string;
  readonly address: string;
  readonly port: number;
  readonly status: MemberStatus;
  readonly isServer: boolean;
  readonly dataCenter: string;
}

export interface AgentInfo {
  readonly node: string;
  readonly dataCenter: string;
  readonly version: string;
  readonly isServer: boolean;
  /** Statistics by section, as `consul info` prints them. */
  readonly stats: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** Indexed by Serf's numeric member status. */
const STATUSES: readonly MemberStatus[] = ['unknown', 'alive', 'leaving', 'left', 'failed'];
const GOSSIP_KEY_BYTES = 32;
const LEVELS: readonly string[] = ['trace', 'debug', 'info', 'warn', 'err', 'error'];
/** The log stream is endless, but every request needs a timeout. */
const MONITOR_MS_MAX = 2 ** 31 - 1;
/** Minimum timeout of calls that wait for gossip or for a drain. A server takes over 10 s to leave. */
const SLOW_CALL_MS = 60_000;

export class ConsulAgent {
  readonly #link: ConsulLink;
  readonly #close: () => void;

  /** @throws {Fault} `invalid_argument` for an invalid URL or timeout. */
  constructor(options: LinkOptions) {
    [this.#link, this.#close] = linkOf(options);
  }

  /** Lists the agent's gossip members: those of its data center, or the servers of all data centers. */
  async members(of: 'data-center' | 'all-servers' = 'data-center'): Promise<readonly ConsulMember[]> {
    type Item = Record<'Name' | 'Addr', string> & {
      readonly Port: number;
      readonly Status: number;
      readonly Tags: Readonly<Record<string, string>>;
    };
    const wan = of === 'all-servers';
    const items = (await this.#get(({ agent }, common) =>
      agent.members({ wan, ...common }),
    )) as readonly Item[];
    return items.map(({ Name, Addr, Port, Status, Tags }) => ({
      name: Name,
      address: Addr,
      port: Port,
      status: STATUSES[Status] ?? 'unknown',
      isServer: Tags['role'] === 'consul',
      dataCenter: Tags['dc'] ?? '',
    }));
  }

  /** Returns the agent's identity, version and statistics. */
  async info(): Promise<AgentInfo> {
    const { Config, Stats } = (await this.#get(({ agent }, common) => agent.self(common))) as {
      readonly Config: {
        readonly NodeName: string;
        readonly Datacenter: string;
        readonly Version: string;
        readonly Server: boolean;
      };
      readonly Stats?: AgentInfo['stats'];
    };
    const { NodeName: node, Datacenter: dataCenter, Version: version, Server: isServer } = Config;
    return { node, dataCenter, version, isServer, stats: Stats ?? {} };
  }

  /** Joins the cluster of the agent at `address`. */
  async join(address: string): Promise<void> {
    await this.#writeSlowly(({ agent }, common) => agent.join({ address, ...common }));
  }

  /** Makes the agent leave its cluster and exit. Waits up to a minute until it has left. */
  async leave(): Promise<void> {
    await this.#writeSlowly(byPath({ method: 'PUT', path: '/agent/leave' }));
  }

  /**
   * Moves a failed node to the `left` state.
   * @throws {Fault} `not_found`.
   */
  async forceLeave(node: string): Promise<void> {
    await this.#writeSlowly(({ agent }, common) => agent.forceLeave({ node, ...common }));
  }

  /** Makes the agent reload its configuration. */
  async reload(): Promise<void> {
    await this.#writeSlowly(({ agent }, common) => agent.reload(common));
  }

  /** With a `reason`, hides all services of the agent's node from discovery. Without one, restores them. */
  async setMaintenance(reason?: string): Promise<void> {
    const enable = reason !== undefined;
    await this.#link.write(({ agent }, common) => agent.maintenance({ enable, reason, ...common }));
  }

  /** Broadcasts a user event to all agents. Only events of up to 512 bytes are sure to fit. */
  async fire(name: string, payload: string | Buffer = ''): Promise<UserEvent> {
    const send: Send = ({ event }, common) => event.fire({ name, payload: Buffer.from(payload), ...common });
    return eventOf((await this.#link.write(send)) as Parameters<typeof eventOf>[0]);
  }

  /** Lists the agent's most recent events, oldest first. */
  async events(name?: string): Promise<readonly UserEvent[]> {
    const items = await this.#get(({ event }, common) => event.list({ name, ...common }));
    return ((items ?? []) as Parameters<typeof eventOf>[0][]).map(eventOf);
  }

  /** Streams the agent's log line by line, until the signal aborts or the agent exits. */
  monitor(
    options: { readonly level?: string; readonly signal?: AbortSignal } = {},
  ): AsyncIterableIterator<string> {
    const { level = 'info', signal } = options;
    if (!LEVELS.includes(level))
      throw new Fault('invalid_argument', `unknown log level ${level}: expected one of ${LEVELS.join(', ')}`);
    const link = this.#link;
    return endable(async function* (ended) {
      const pipe = new PassThrough();
      const end = new AbortController();
      const request = byPath({ path: '/agent/monitor', query: { loglevel: level }, pipe });
      const send: typeof request = (client, common) =>
        request(client, { ...common, timeout: MONITOR_MS_MAX });
      let fault: Fault | undefined;
      const asked = link
        .ask(send, { signal: AbortSignal.any([ended, end.signal]) })
        .catch((error: unknown) => (fault = toFault(error)))
        .finally(() => pipe.end());
      try {
        yield* createInterface({ input: pipe });
      } finally {
        end.abort();
        await asked;
      }
      if (fault !== undefined && !ended.aborted) throw fault;
    }, signal);
  }

  /** URL of Consul's web UI. */
  get uiUrl(): string {
    return `${this.#link.urls[0]}/ui/`;
  }

  close(): void {
    this.#close();
  }

  async #get(send: Send): Promise<unknown> {
    return (await this.#link.ask(send)).body;
  }

  async #writeSlowly(send: Send): Promise<void> {
    await this.#link.write((client, common) =>
      send(client, { ...common, timeout: Math.max(common.timeout, SLOW_CALL_MS) }),
    );
  }
}

/** Generates a gossip encryption key, like `consul keygen`. */
export function gossipKey(): string {
  return randomBytes(GOSSIP_KEY_BYTES).toString('base64');
}
