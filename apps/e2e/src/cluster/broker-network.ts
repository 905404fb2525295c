/**
 * Simulates a separate machine per broker with Linux network namespaces, which requires root. Each has a link
 * to its peers that can be cut, and a link to the tests that stays up.
 */
import { Namespaces, run } from './namespaces.ts';

/** `out` drops the broker's outbound packets, and `in` drops its inbound packets. */
export type Cut = 'both' | 'out' | 'in';

/** Number of distinct name and address ranges, so that several processes can have networks at once. */
const NETWORKS = 250;
/** A qdisc that drops all packets silently. */
const SILENCE = ['root', 'blackhole'];

export class BrokerNetwork {
  readonly #number = process.pid % NETWORKS;
  readonly #machines = new Namespaces(`ringwatch-${this.#number}`);

  /** @throws without root or without namespace support. */
  constructor(machines: number) {
    try {
      this.#addSwitch('peers');
      this.#addSwitch('tests');
      run('ip', 'address', 'add', `${this.#address('tests', NETWORKS)}/24`, 'dev', this.#switch('tests'));
      for (let i = 0; i < machines; i++) this.#add(i);
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  /** Returns the command prefix that runs a program on a machine. */
  on(machine: number): readonly string[] {
    return this.#machines.on(machine);
  }

  /** The machine's address on the peer network. */
  addressOf(machine: number): string {
    return this.#address('peers', machine + 1);
  }

  /** The machine's address on the test network, which is never cut. */
  testAddressOf(machine: number): string {
    return this.#address('tests', machine + 1);
  }

  cut(machine: number, cut: Cut): void {
    if (cut !== 'in') run(...this.on(machine), 'tc', 'qdisc', 'add', 'dev', 'peers', ...SILENCE);
    if (cut !== 'out') run('tc', 'qdisc', 'add', 'dev', this.#plug('peers', machine), ...SILENCE);
  }

  /** Undoes {@link cut}. Pass the same `cut`. */
  heal(machine: number, cut: Cut): void {
    if (cut !== 'in') run(...this.on(machine), 'tc', 'qdisc', 'del', 'dev', 'peers', 'root');
    if (cut !== 'out') run('tc', 'qdisc', 'del', 'dev', this.#plug('peers', machine), 'root');
  }

  remove(): void {
    this.#machines.remove();
    for (const name of ['peers', 'tests'])
      try {
        run('ip', 'link', 'delete', this.#switch(name));
      } catch {
        // It was never created.
      }
  }

  #addSwitch(name: string): void {
    run('ip', 'link', 'add', this.#switch(name), 'type', 'bridge');
    run('ip', 'link', 'set', this.#switch(name), 'up');
  }

  #add(index: number): void {
    const machine = this.#machines.nameOf(index);
    this.#machines.add(index);
    for (const name of ['peers', 'tests']) {
      const plug = this.#plug(name, index);
      run('ip', 'link', 'add', plug, 'type', 'veth', 'peer', 'name', name, 'netns', machine);
      run('ip', 'link', 'set', plug, 'master', this.#switch(name), 'up');
      const address = `${this.#address(name, index + 1)}/24`;
      run(...this.on(index), 'ip', 'address', 'add', address, 'dev', name);
      run(...this.on(index), 'ip', 'link', 'set', name, 'up');
    }
  }

  #switch(name: string): string {
    return `rw${this.#number}${name}`;
  }

  #plug(name: string, machine: number): string {
    return `${this.#switch(name)}${machine}`;
  }

  #address(name: string, host: number): string {
    return `10.${name === 'peers' ? 201 : 202}.${this.#number}.${host}`;
  }
}
