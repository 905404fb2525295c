/**
 * `start --with-services`: a Consul and a Redis on loopback, with their data in the data folder. Each start
 * writes their configuration again, so the ports, the mode and the folder's path may change between starts.
 */
import type { Ports } from '../ports.ts';
import { serverRefusal } from '../servers/server-probe.ts';
import { CONSUL_PORTS, planConsul, renewConsulCertificate } from './consul-plan.ts';
import { findLastPrimary } from './last-primary.ts';
import { planRedis, standardRedisPorts, type RedisLayout } from './redis-plan.ts';
import { ServiceProcess, type PlannedService } from './service-process.ts';
import type { ServicePrograms } from './service-programs.ts';
import { ensureServiceSecrets, formatExportLine, type ServiceSecrets } from './service-secrets.ts';
import { lockServices } from './services-lock.ts';
import { readServicesState, REDIS_NAMES, writeServicesState, type ServicesMode } from './services-state.ts';

interface ServiceUrls {
  readonly redis: string;
  readonly consul: string;
}

export class LocalServices {
  readonly #data: string;
  readonly #layout: RedisLayout;
  readonly #programs: ServicePrograms;
  readonly #secrets: ServiceSecrets;
  readonly #stages: ServiceProcess[][] = [];
  #urls: ServiceUrls | undefined;

  private constructor(data: string, layout: RedisLayout, programs: ServicePrograms, secrets: ServiceSecrets) {
    this.#secrets = secrets;
    this.#data = data;
    this.#layout = layout;
    this.#programs = programs;
  }

  /** Locks the folder, and finds the last primary. */
  static async open(data: string, mode: ServicesMode, programs: ServicePrograms): Promise<LocalServices> {
    await lockServices(data);
    const previous = readServicesState(data);
    const primary = findLastPrimary(data, previous);
    // The Sentinels' files are about to be replaced, so the result of their failovers is saved first.
    if (previous !== undefined) await writeServicesState(data, { mode: previous.mode, primary });
    return new LocalServices(data, { mode, primary }, programs, await ensureServiceSecrets(data));
  }

  get consulTokenFile(): string {
    return this.#secrets.consul.file;
  }

  get standardPorts(): Ports {
    return { ...CONSUL_PORTS, ...standardRedisPorts(this.#layout) };
  }

  /** Resolves when all servers are ready. After a failure, no server runs and the folder keeps its mode. */
  async start(ports: Ports): Promise<ServiceUrls> {
    await renewConsulCertificate(this.#data);
    const consul = planConsul(this.#programs.consul, this.#data, ports, this.#secrets.consul.value);
    const redis = planRedis(this.#programs.redis, this.#layout, ports, this.#secrets.redis);
    try {
      const outcomes = await Promise.allSettled([
        this.#startStages([[consul]]),
        this.#startStages(redis.stages),
      ]);
      for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
      const refusal = await serverRefusal('Redis', redis.url);
      if (refusal !== undefined) throw new Error(`${this.#programs.redis} ${refusal}`);
      await this.#saveState(ports);
    } catch (error) {
      await this.stop();
      throw error;
    }
    this.#urls = { redis: redis.url, consul: `http://127.0.0.1:${consul.port}` };
    return this.#urls;
  }

  /** Stops the Sentinels first, so that they begin no failover. */
  async stop(): Promise<void> {
    for (const stage of this.#stages.toReversed()) await Promise.all(stage.map((server) => server.stop()));
  }

  /** The field `services` of `--json`. */
  summarize(): object {
    const servers = this.#stages.flat().map(({ plan: { name, port }, pid }) => ({ name, port, pid }));
    const files = { redisPasswordFile: this.#secrets.redis.file, consulTokenFile: this.consulTokenFile };
    return { ...this.#layout, ...this.#urls, ...files, servers };
  }

  /** The text that precedes the system's addresses. */
  describe(): string {
    const { mode, primary } = this.#layout;
    const lines = this.#stages.flat().map(({ plan: { name, port }, pid }) => {
      const role = name === primary ? '   primary' : '';
      return `    ${name.padEnd(15)}127.0.0.1:${port}   process ${pid}${role}`;
    });
    const folder = this.#programs.redisCliFolder;
    lines.push('', '  For redis-cli, consul and curl in another terminal:');
    lines.push(`    ${formatExportLine(this.#secrets)}`);
    if (folder !== undefined) lines.push(`    export PATH="$PATH:${folder}"`);
    const keys = `${this.#urls?.consul}/v1/kv/?keys`;
    lines.push(`    echo "X-Consul-Token: $CONSUL_HTTP_TOKEN" | curl -H @- '${keys}'`);
    const heading = `  Consul and Redis are running. The data folder remembers --with-services=${mode}.`;
    return ['', heading, '', ...lines].join('\n');
  }

  async #startStages(stages: readonly (readonly PlannedService[])[]): Promise<void> {
    for (const plans of stages) {
      const stage = plans.map((plan) => new ServiceProcess(plan, this.#data));
      this.#stages.push(stage);
      await Promise.all(stage.map((server) => server.start()));
    }
  }

  #saveState(ports: Ports): Promise<void> {
    if (this.#layout.mode === 'standalone') return writeServicesState(this.#data, this.#layout);
    const namesByPort = Object.fromEntries(REDIS_NAMES.map((name) => [String(ports[name]), name]));
    return writeServicesState(this.#data, { ...this.#layout, namesByPort });
  }
}
