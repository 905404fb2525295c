/** Three Redis servers with Sentinels, and three Consul servers. Clients need TLS and a login. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Lan } from './lan.ts';
import { BACKENDS, CONSUL_SERVERS, PORTS, REDIS_SERVERS, SERVERS, type Machine, type Plan } from './plan.ts';
import { eventually } from './wait.ts';

const GROUP = 'trial';
const SENTINEL_DOWN_AFTER_MS = 5_000;
/** After a split vote, the Sentinels wait twice this long. */
const SENTINEL_FAILOVER_TIMEOUT_MS = 10_000;
const READY_WITHIN_MS = 120_000;

interface AutopilotHealth {
  readonly FailureTolerance: number;
  readonly Servers: readonly { readonly Name: string; readonly Leader: boolean }[];
}

export class Backends {
  readonly #lan: Lan;
  readonly #secret = randomUUID();
  /** All servers share one self-signed certificate. */
  readonly #certificate = resolve('backends.pem');
  readonly #key = resolve('backends.key');

  constructor(lan: Lan) {
    this.#lan = lan;
  }

  /** The sections `redis` and `consul` of the inventory. */
  get inventory(): object {
    const sentinels = REDIS_SERVERS.map((machine) => this.#lan.endpointOf(machine, PORTS.sentinel));
    const urls = CONSUL_SERVERS.map((machine) => `https://${this.#lan.endpointOf(machine, PORTS.consul)}`);
    return {
      redis: { url: `rediss-sentinel://${sentinels.join(',')}#${GROUP}`, 'ca-file': this.#certificate },
      consul: { url: urls, 'ca-file': this.#certificate },
    };
  }

  async start({ redis, consul }: NonNullable<Plan['backends']>): Promise<void> {
    const names = BACKENDS.map((machine) => `DNS:${machine}.test,IP:${this.#lan.addressOf(machine)}`);
    const request = 'req -x509 -newkey rsa:2048 -nodes -days 7 -subj /CN=backends'.split(' ');
    const files = ['-keyout', this.#key, '-out', this.#certificate];
    await this.#lan.run(
      'client',
      'openssl',
      ...request,
      ...files,
      '-addext',
      `subjectAltName=${names.join()}`,
    );
    for (const machine of BACKENDS) mkdirSync(machine);
    for (const machine of CONSUL_SERVERS) this.#startConsul(consul, machine);
    for (const machine of REDIS_SERVERS) this.#startRedis(redis, machine);
  }

  /** Runs the scripts that `ringwatch deploy` generated. */
  async createLogins(): Promise<void> {
    const variables = [`REDISCLI_AUTH=${this.#secret}`, `CONSUL_HTTP_TOKEN=${this.#secret}`];
    const apply = (service: string, ...args: string[]): Promise<void> =>
      eventually(`the logins of ${service}`, READY_WITHIN_MS, () =>
        this.#lan.run('client', 'env', ...variables, 'bash', `deployment/${service}/apply.sh`, ...args),
      );
    for (const machine of REDIS_SERVERS) await apply('redis', ...this.#cliOptions(machine, PORTS.redis));
    await apply('consul');
  }

  /** Returns the primary according to the Sentinel on a machine. */
  async findPrimary(sentinel: Machine): Promise<Machine> {
    const [address] = (await this.#querySentinel(sentinel, 'get-master-addr-by-name')).split('\n');
    const primary = REDIS_SERVERS.find((machine) => this.#lan.addressOf(machine) === address);
    assert(primary !== undefined, `the Sentinel on ${sentinel} names the unknown primary ${address}`);
    return primary;
  }

  /** Waits until every Sentinel knows its peers and two synchronised replicas, so that it can fail over. */
  async waitForReplicas(): Promise<void> {
    await eventually('the Redis replicas', READY_WITHIN_MS, async () => {
      for (const machine of REDIS_SERVERS) {
        const replicas = await this.#querySentinel(machine, 'replicas');
        assert.equal(replicas.match(/master-link-status\nok/g)?.length, REDIS_SERVERS.length - 1);
        assert.match(await this.#querySentinel(machine, 'ckquorum'), /^OK 3 /);
      }
    });
  }

  /** Returns the Consul server to which ringwatch has the most connections. */
  async findBusiestConsul(): Promise<Machine> {
    const counts: number[] = [];
    for (const consul of CONSUL_SERVERS) {
      const lists = SERVERS.map((server) => this.#lan.listConnections(server, consul, PORTS.consul));
      counts.push((await Promise.all(lists)).flat().length);
    }
    return CONSUL_SERVERS[counts.indexOf(Math.max(...counts))] as Machine;
  }

  /** Waits until Consul can lose a server. It takes the vote from a server that has vanished for a while. */
  async findConsulLeader(): Promise<Machine> {
    const endpoint = this.#lan.endpointOf(CONSUL_SERVERS[0], PORTS.consul);
    const url = `https://${endpoint}/v1/operator/autopilot/health`;
    const options = ['-sS', '--cacert', this.#certificate, '-H', `X-Consul-Token: ${this.#secret}`];
    let leader: Machine | undefined;
    await eventually('three Consul voters', READY_WITHIN_MS, async () => {
      const health = JSON.parse(await this.#lan.run('client', 'curl', ...options, url)) as AutopilotHealth;
      assert.equal(health.FailureTolerance, 1);
      leader = CONSUL_SERVERS.find((machine) =>
        health.Servers.some((one) => one.Leader && one.Name === machine),
      );
      assert(leader !== undefined, 'Consul names no leader');
    });
    return leader as Machine;
  }

  #querySentinel(machine: Machine, command: string): Promise<string> {
    return this.#lan.run(
      machine,
      'redis-cli',
      ...this.#cliOptions(machine, PORTS.sentinel),
      'sentinel',
      command,
      GROUP,
    );
  }

  #cliOptions(machine: Machine, port: number): string[] {
    return ['-h', this.#lan.addressOf(machine), '-p', String(port), '--tls', '--cacert', this.#certificate];
  }

  #startRedis(program: string, machine: Machine): void {
    const primary = `${this.#lan.addressOf(REDIS_SERVERS[0])} ${PORTS.redis}`;
    const start = (name: 'redis' | 'sentinel', settings: readonly string[], ...args: string[]): void => {
      const file = resolve(machine, `${name}.conf`);
      const lines = [
        `dir ${resolve(machine)}`,
        `bind ${this.#lan.addressOf(machine)}`,
        'protected-mode no',
        'port 0',
        `tls-port ${PORTS[name]}`,
        `tls-ca-cert-file ${this.#certificate}`,
        `tls-cert-file ${this.#certificate}`,
        `tls-key-file ${this.#key}`,
        'tls-auth-clients no',
        'tls-replication yes',
      ];
      writeFileSync(file, [...lines, ...settings, ''].join('\n'));
      this.#lan.start(machine, `${machine}-${name}`, program, file, ...args);
    };
    const role = machine === REDIS_SERVERS[0] ? [] : [`replicaof ${primary}`];
    start('redis', [`requirepass ${this.#secret}`, `masterauth ${this.#secret}`, 'appendonly yes', ...role]);
    const monitoring = [
      `sentinel monitor ${GROUP} ${primary} 2`,
      `sentinel auth-pass ${GROUP} ${this.#secret}`,
      `sentinel down-after-milliseconds ${GROUP} ${SENTINEL_DOWN_AFTER_MS}`,
      `sentinel failover-timeout ${GROUP} ${SENTINEL_FAILOVER_TIMEOUT_MS}`,
    ];
    start('sentinel', monitoring, '--sentinel');
  }

  #startConsul(program: string, machine: Machine): void {
    const file = resolve(machine, 'consul.json');
    const settings = {
      server: true,
      node_name: machine,
      bootstrap_expect: CONSUL_SERVERS.length,
      retry_join: CONSUL_SERVERS.map((server) => this.#lan.endpointOf(server, PORTS.consulGossip)),
      retry_interval: '1s',
      data_dir: resolve(machine, 'data'),
      bind_addr: this.#lan.addressOf(machine),
      client_addr: this.#lan.addressOf(machine),
      ports: { https: PORTS.consul, http: -1, dns: -1, serf_wan: -1 },
      cert_file: this.#certificate,
      key_file: this.#key,
      acl: { enabled: true, default_policy: 'deny', tokens: { master: this.#secret, agent: this.#secret } },
      performance: { raft_multiplier: 1 },
      disable_update_check: true,
    };
    writeFileSync(file, JSON.stringify(settings));
    this.#lan.start(machine, `${machine}-consul`, program, 'agent', `-config-file=${file}`);
  }
}
