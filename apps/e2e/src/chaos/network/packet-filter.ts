/** Drops and counts packets on the bridge with nftables. A sender gets neither a reset nor an ICMP error. */
import { PLUG, SWITCH, type Lan } from './lan.ts';
import { BACKENDS, MACHINES, type Machine } from './plan.ts';

const FAULTS = 'bridge faults';
const CENSUS = 'bridge census';
/** A delayed packet crosses several bridges, and must be filtered only at the first. */
const CHAIN = `chain transit { type filter hook forward priority 0; iifname != "${PLUG}*" accept; }`;

export class PacketFilter {
  readonly #lan: Lan;
  readonly #ip: string;

  constructor(lan: Lan) {
    this.#lan = lan;
    this.#ip = lan.isIpv6 ? 'ip6' : 'ip';
  }

  /** Removes all faults. */
  async reset(): Promise<void> {
    await this.#apply(...recreate(FAULTS));
  }

  /**
   * Drops TCP and UDP packets in one direction. ARP and neighbour discovery pass, as they do behind a router.
   * @param match an nftables expression that narrows the rule.
   */
  async drop(from: readonly Machine[], to: readonly Machine[], match = ''): Promise<void> {
    await this.#apply(this.#dropRule(from, to, match));
  }

  /** As {@link drop}, in both directions. */
  async cut(one: readonly Machine[], other: readonly Machine[], match = ''): Promise<void> {
    await this.#apply(this.#dropRule(one, other, match), this.#dropRule(other, one, match));
  }

  async lose(percent: number): Promise<void> {
    await this.drop(MACHINES, MACHINES, `numgen random mod 100 < ${percent}`);
  }

  /** Replaces all faults by an empty table of TCP flows, which learns from every packet. */
  async trackFlows(idleSeconds: number): Promise<void> {
    await this.#apply(
      ...this.#emptyFlowTable(idleSeconds),
      `add rule ${FAULTS} transit update @flows { ${this.#flow} }`,
    );
  }

  /** Drops the TCP packets of flows that {@link trackFlows} has not seen within its idle timeout. */
  async enforceFlows(): Promise<void> {
    await this.#apply(`flush chain ${FAULTS} transit`, ...this.#firewallRules());
  }

  /** Drops the packets of all existing TCP connections, and admits new connections. */
  async restartFirewall(idleSeconds: number): Promise<void> {
    await this.#apply(...this.#emptyFlowTable(idleSeconds), ...this.#firewallRules());
  }

  async countDropped(): Promise<number> {
    const text = await this.#apply(`list chain ${FAULTS} transit`);
    return [...text.matchAll(/counter packets (\d+)/g)].reduce((sum, [, count]) => sum + Number(count), 0);
  }

  /** Starts to record the connection attempts of ringwatch's processes. A repeated SYN counts once. */
  async resetConnections(): Promise<void> {
    const source = `${this.#ip} saddr != ${this.#set(['client', ...BACKENDS])}`;
    await this.#apply(
      ...recreate(CENSUS),
      `add set ${CENSUS} opened { typeof ${this.#flow}; flags dynamic; }`,
      `add rule ${CENSUS} transit ${source} tcp flags & (syn | ack) == syn add @opened { ${this.#flow} }`,
    );
  }

  /** Returns the connection attempts since {@link resetConnections}, each as `FROM>TO:PORT`. */
  async listConnections(): Promise<string[]> {
    const text = await this.#apply(`list set ${CENSUS} opened`);
    const names = new Map(MACHINES.map((machine) => [this.#lan.addressOf(machine), machine]));
    return Array.from(
      text.matchAll(/(\S+) \. \d+ \. (\S+) \. (\d+)/g),
      ([, from = '', to = '', port]) => `${names.get(from) ?? from}>${names.get(to) ?? to}:${port}`,
    );
  }

  get #flow(): string {
    return `${this.#ip} saddr . tcp sport . ${this.#ip} daddr . tcp dport`;
  }

  #emptyFlowTable(idleSeconds: number): string[] {
    const properties = `typeof ${this.#flow}; flags dynamic, timeout; timeout ${idleSeconds}s;`;
    return [...recreate(FAULTS), `add set ${FAULTS} flows { ${properties} }`];
  }

  /** The observer and the links within Redis and Consul are exempt, because ringwatch cannot repair them. */
  #firewallRules(): string[] {
    const rules = [
      `${this.#ip} saddr ${this.#lan.observerAddress} accept`,
      `${this.#ip} daddr ${this.#lan.observerAddress} accept`,
      `${this.#between(BACKENDS, BACKENDS)} accept`,
      `tcp flags & syn == 0 ${this.#flow} != @flows counter drop`,
      `update @flows { ${this.#flow} }`,
    ];
    return rules.map((rule) => `add rule ${FAULTS} transit ${rule}`);
  }

  #dropRule(from: readonly Machine[], to: readonly Machine[], match: string): string {
    const packets = `${this.#between(from, to)} meta l4proto { tcp, udp } ${match}`;
    return `add rule ${FAULTS} transit ${packets} counter drop`;
  }

  #between(from: readonly Machine[], to: readonly Machine[]): string {
    return `${this.#ip} saddr ${this.#set(from)} ${this.#ip} daddr ${this.#set(to)}`;
  }

  #set(machines: readonly Machine[]): string {
    const addresses = machines.map((machine) => this.#lan.addressOf(machine));
    if (machines.includes('client')) addresses.push(this.#lan.observerAddress);
    return `{ ${addresses.join(', ')} }`;
  }

  /** The commands take effect atomically. */
  #apply(...commands: readonly string[]): Promise<string> {
    return this.#lan.run(SWITCH, 'nft', commands.join('\n'));
  }
}

function recreate(table: string): string[] {
  return [`add table ${table}`, `delete table ${table}`, `table ${table} { ${CHAIN}; }`];
}
