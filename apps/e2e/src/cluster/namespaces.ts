/** Linux network namespaces, which stand in for machines. They require root. */
import { execFileSync } from 'node:child_process';

export class Namespaces {
  readonly #prefix: string;
  readonly #added: string[] = [];

  /** @param prefix separates the namespaces of concurrent trials. */
  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  nameOf(machine: string | number): string {
    return `${this.#prefix}-${machine}`;
  }

  /** Adds a machine that has only a loopback device. */
  add(machine: string | number): void {
    run('ip', 'netns', 'add', this.nameOf(machine));
    this.#added.push(this.nameOf(machine));
    run(...this.on(machine), 'ip', 'link', 'set', 'lo', 'up');
  }

  /** Returns the command prefix that runs a program on a machine. */
  on(machine: string | number): readonly string[] {
    // `ip netns exec` would copy all mounts and keep them busy.
    return ['nsenter', `--net=/run/netns/${this.nameOf(machine)}`];
  }

  remove(): void {
    for (const name of this.#added.splice(0)) run('ip', 'netns', 'delete', name);
  }
}

export function run(...[program, ...args]: readonly string[]): void {
  execFileSync(program as string, args, { stdio: ['ignore', 'ignore', 'pipe'] });
}
