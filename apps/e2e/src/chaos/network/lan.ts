/**
 * Connects the machines to one bridge, which has its own namespace. The network has no route to any other.
 * The calling process must have its own mount and PID namespaces.
 */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Namespaces } from '../../cluster/namespaces.ts';
import { MACHINES, type Machine, type Plan } from './plan.ts';

export const SWITCH = 'switch';
export const BRIDGE = 'lan';
/** The prefix of a machine's port on the bridge. */
export const PLUG = 'plug-';

const COMMAND_TIMEOUT_MS = 60_000;
const FIRST_HOST_NUMBER = 11;
const RENUMBER_OFFSET = 100;
const OBSERVER_NUMBER = 250;

type Namespace = Machine | typeof SWITCH;

export interface Connection {
  readonly localPort: number;
  readonly bytesPerSegment: number;
}

export class Lan {
  readonly isIpv6: boolean;
  readonly #plan: Plan;
  readonly #namespaces: Namespaces;
  readonly #renumbered = new Set<Machine>();

  constructor(plan: Plan) {
    this.isIpv6 = plan.variant === 'ipv6';
    this.#plan = plan;
    this.#namespaces = new Namespaces(plan.namespacePrefix);
  }

  /** A second address of `client`, for the HTTP requests that no ringwatch library makes. */
  get observerAddress(): string {
    return this.#formatAddress(OBSERVER_NUMBER);
  }

  async connect(): Promise<void> {
    await this.ip(SWITCH, `link add ${BRIDGE} up type bridge mcast_snooping 0`);
    for (const machine of MACHINES) {
      const peer = `peer name eth0 netns ${this.#namespaces.nameOf(machine)}`;
      await this.ip(SWITCH, `link add ${PLUG}${machine} up master ${BRIDGE} type veth ${peer}`);
      // Segmentation offload would pass up to 64 KiB through the packet filter as one packet.
      await this.ip(machine, 'link set eth0 up gso_max_segs 1');
      await this.ip(machine, `address add ${this.#assignment(this.addressOf(machine))}`);
    }
    // The kernel does not choose a deprecated address as a source.
    await this.ip('client', `address add ${this.#assignment(this.observerAddress)} preferred_lft 0`);
    this.#writeHostsFile();
    writeFileSync(join(this.#plan.dataFolder, 'resolv.conf'), 'nameserver 127.0.0.1\n');
    for (const file of ['hosts', 'resolv.conf'])
      await this.run('client', 'mount', '--bind', join(this.#plan.dataFolder, file), `/etc/${file}`);
  }

  addressOf(machine: Machine): string {
    const offset = this.#renumbered.has(machine) ? RENUMBER_OFFSET : 0;
    return this.#formatAddress(FIRST_HOST_NUMBER + MACHINES.indexOf(machine) + offset);
  }

  /** Returns the name or address of a machine, as the inventory has it. */
  hostOf(machine: Machine): string {
    return this.#plan.variant === 'names' ? `${machine}.test` : this.addressOf(machine);
  }

  endpointOf(machine: Machine, port: number): string {
    return this.isIpv6 ? `[${this.hostOf(machine)}]:${port}` : `${this.hostOf(machine)}:${port}`;
  }

  /** Moves a machine and its name to a new address. */
  async renumber(machine: Machine): Promise<void> {
    await this.ip(machine, `address delete ${this.#assignment(this.addressOf(machine))}`);
    this.#renumbered.add(machine);
    await this.ip(machine, `address add ${this.#assignment(this.addressOf(machine))}`);
    this.#writeHostsFile();
  }

  /** Lists the established TCP connections from one machine to a port of another. */
  async listConnections(from: Machine, to: Machine, port: number): Promise<Connection[]> {
    const filter = ['state', 'established', 'dst', this.endpointOf(to, port)];
    const text = await this.run(
      from,
      'ss',
      '--tcp',
      '--numeric',
      '--info',
      '--oneline',
      '--no-header',
      ...filter,
    );
    return text
      .split('\n')
      .filter(Boolean)
      .map((line) => {
        const read = (pattern: RegExp): number => Number(pattern.exec(line)?.[1] ?? 0);
        const segments = Math.max(1, read(/data_segs_out:(\d+)/));
        return { localPort: read(/:(\d+)\s/), bytesPerSegment: read(/bytes_sent:(\d+)/) / segments };
      });
  }

  on(machine: Namespace): readonly string[] {
    return this.#namespaces.on(machine);
  }

  /** @returns the standard output. @throws if the command fails. */
  async run(machine: Namespace, ...command: readonly string[]): Promise<string> {
    const [program, ...args] = [...this.on(machine), ...command];
    const { stdout } = await promisify(execFile)(program as string, args, { timeout: COMMAND_TIMEOUT_MS });
    return stdout;
  }

  async ip(machine: Namespace, command: string): Promise<void> {
    await this.run(machine, 'ip', ...command.split(' '));
  }

  /** Starts a process that logs to `NAME.log`. Its standard input stays open, which vde requires. */
  start(machine: Namespace, name: string, ...command: readonly string[]): ChildProcess {
    const [program, ...args] = [...this.on(machine), ...command];
    const log = openSync(join(this.#plan.logFolder, `${name}.log`), 'a');
    const child = spawn(program as string, args, { stdio: ['pipe', log, log] });
    closeSync(log);
    return child;
  }

  #formatAddress(number: number): string {
    return this.isIpv6 ? `fd00:203::${number}` : `10.203.0.${number}`;
  }

  #assignment(address: string): string {
    return this.isIpv6 ? `${address}/64 dev eth0 nodad` : `${address}/24 dev eth0`;
  }

  #writeHostsFile(): void {
    const entries = MACHINES.map((machine) => `${this.addressOf(machine)} ${machine}.test`);
    writeFileSync(join(this.#plan.dataFolder, 'hosts'), ['127.0.0.1 localhost', ...entries, ''].join('\n'));
  }
}
