/** Generates a deployment with `ringwatch deploy` in the working directory, and runs its processes. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { ChildApp } from '@ringwatch/testing';
import { stringify } from 'yaml';
import { ROOT } from '../../system.ts';
import type { Lan } from './lan.ts';
import { AGENTS, BROKERS, GATEWAYS, PORTS, SERVERS, type Machine, type Plan } from './plan.ts';

export const CA_FILE = 'deployment/secrets/authority/ca.pem';
export const TOKEN_FILE = 'deployment/secrets/tokens/operator.token';

interface App {
  readonly name: string;
  readonly project: string;
  readonly machines: readonly Machine[];
}

const APPS: readonly App[] = [
  { name: 'config-sync', project: 'config-sync', machines: ['sync'] },
  { name: 'broker', project: 'broker', machines: BROKERS },
  { name: 'gateway', project: 'visualization-gateway', machines: GATEWAYS },
  { name: 'agent', project: 'agent', machines: AGENTS },
];
/** The default group times would hide a brief false alert, or delay it into a later fault. */
const RECEIVER = {
  name: 'trial',
  type: 'webhook',
  url_file: 'webhook.url',
  group_wait: '1s',
  group_interval: '1s',
};
/** A gateway derives its id in Consul from the machine's host name. */
const WITH_HOSTNAME = ['unshare', '--uts', 'sh', '-c', 'hostname "$0" && exec "$@"'];

export function bundleIn(checkout: string, project: string): string {
  return join(checkout, 'apps', project, 'bundle', 'main.js');
}

export class Deployment {
  /** The name of each machine in the inventory, which is also the host id of its agent. */
  readonly names = new Map<Machine, string>(SERVERS.map((machine) => [machine, machine]));
  readonly #plan: Plan;
  readonly #lan: Lan;
  readonly #running = new Map<Machine, ChildApp>();

  constructor(plan: Plan, lan: Lan) {
    this.#plan = plan;
    this.#lan = lan;
  }

  /** @param sections further sections of the inventory. */
  async generate(sections: object = {}): Promise<void> {
    const manifest = readFileSync(join(this.#checkoutOf('client'), 'package.json'), 'utf8');
    const { version } = JSON.parse(manifest) as { version: string };
    // The processes run from their bundles, so the tarballs can be empty.
    for (const { project } of APPS) writeFileSync(`ringwatch-${project}-${version}.tgz`, gzipSync(''));
    writeFileSync(RECEIVER.url_file, `http://${this.#lan.endpointOf('client', PORTS.webhook)}/`);
    writeFileSync('receivers.yaml', stringify({ receivers: [RECEIVER] }));
    const machines: Record<string, object> = {};
    for (const [machine, name] of this.names)
      machines[name] = { address: this.#lan.hostOf(machine), apps: [appOn(machine).name] };
    writeFileSync(
      'inventory.yaml',
      stringify({ cluster: 'trial', receivers: 'receivers.yaml', machines, ...sections }),
    );
    await this.#lan.run('client', ...this.#cli, 'deploy', 'inventory.yaml');
  }

  /** Installs a machine's files under its own folder, and starts its app. */
  async start(machine: Machine): Promise<void> {
    const { name, project } = appOn(machine);
    const etc = resolve(machine, 'etc');
    cpSync(join('deployment/machines', this.names.get(machine) as string), etc, { recursive: true });
    const config = join(etc, `${name}.yaml`);
    const text = readFileSync(config, 'utf8')
      .replaceAll('/etc/ringwatch', etc)
      .replaceAll(encodeURIComponent('/etc/ringwatch'), encodeURIComponent(etc))
      .replaceAll('/var/lib/ringwatch', resolve(machine, 'data'));
    writeFileSync(config, text);
    const app = await ChildApp.start({
      main: bundleIn(this.#checkoutOf(machine), project),
      args: ['--config', config],
      under: [...this.#lan.on(machine), ...WITH_HOSTNAME, machine],
      log: join(this.#plan.logFolder, `${machine}-${name}.log`),
    });
    this.#running.set(machine, app);
  }

  async restart(machine: Machine): Promise<void> {
    await this.#running.get(machine)?.stop();
    await this.start(machine);
  }

  async kill(machine: Machine): Promise<void> {
    await this.#running.get(machine)?.kill();
  }

  /** Returns the broker to which a gateway last resubscribed, if it has lost a subscription. */
  findResubscription(gateway: Machine): string | undefined {
    const line = this.#running
      .get(gateway)
      ?.lines.findLast((one) => one.includes('subscription established'));
    return line === undefined ? undefined : (JSON.parse(line) as { broker: string }).broker;
  }

  /** Runs the CLI as the operator. */
  async ringwatch(...args: readonly string[]): Promise<{ isOk: boolean; output: string }> {
    const shell = ['bash', '-c', 'source deployment/workstation.env; exec "$@" 2>&1', 'bash'];
    try {
      return { isOk: true, output: await this.#lan.run('client', ...shell, ...this.#cli, ...args) };
    } catch (error) {
      return { isOk: false, output: (error as { stdout: string }).stdout };
    }
  }

  get #cli(): readonly string[] {
    return [process.execPath, bundleIn(this.#checkoutOf('client'), 'cli')];
  }

  #checkoutOf(machine: Machine): string {
    return this.#plan.checkouts[machine] ?? ROOT;
  }
}

function appOn(machine: Machine): App {
  return APPS.find(({ machines }) => machines.includes(machine)) as App;
}
