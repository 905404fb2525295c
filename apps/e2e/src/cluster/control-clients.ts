/**
 * Concurrent clients that change and read a cluster through any of its brokers, and record a history. Each
 * member's weight is a separate register.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster } from '@ringwatch/contracts';
import { randomBelow, type Random } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import {
  checkLinearizability,
  describeResult,
  History,
  keyValueModel,
  type ChildApp,
  type KeyValueInput,
  type KeyValueOutput,
  type PendingOperation,
} from '@ringwatch/testing';
import { clusterAt } from './cluster-state.ts';

const CLIENTS = 6;
/** Long enough for a frozen broker to resume and respond to earlier requests. */
const PATIENCE_MS = 40_000;
/** Between the operations of a client. */
const PAUSE_MS = 30;
const CHECK_BUDGET_MS = 60_000;
/** The weights differ too little to move any partition. */
const STEP = 1e-6;
/** Statuses that mean the change was not applied and never will be. */
const REFUSED: readonly number[] = [400, 404, 409, 503];

export class ControlClients {
  readonly #brokers: () => readonly ChildApp[];
  readonly #members: readonly string[];
  readonly #random: Random;
  readonly #history = new History<KeyValueInput, KeyValueOutput>();
  readonly #clients: readonly Promise<void>[];
  #writes = 0;
  #answered = 0;
  #isOver = false;

  private constructor(brokers: () => readonly ChildApp[], members: readonly string[], random: Random) {
    this.#brokers = brokers;
    this.#members = members;
    this.#random = random;
    this.#clients = Array.from({ length: CLIENTS }, (_, client) => this.#run(client));
  }

  /** @param brokers returns the current processes, which change with every restart. */
  static async start(brokers: () => readonly ChildApp[], random: Random): Promise<ControlClients> {
    const { members } = await clusterAt(brokers()[0] as ChildApp);
    return new ControlClients(
      brokers,
      members.map(({ id }) => id),
      random,
    );
  }

  /** Operations whose outcome is known. */
  get answered(): number {
    return this.#answered;
  }

  /**
   * Stops all clients.
   * @throws if the history is not linearizable or the check is undecided.
   */
  async linearizable(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#clients);
    const options = { clock: systemClock, budgetMs: CHECK_BUDGET_MS };
    const result = checkLinearizability(keyValueModel, this.#history.operations, options);
    if (result.outcome !== 'linearizable') throw new Error(describeResult(result));
  }

  async #run(client: number): Promise<void> {
    while (!this.#isOver) {
      const brokers = this.#brokers();
      const broker = brokers[randomBelow(this.#random, brokers.length)] as ChildApp;
      const key = this.#members[randomBelow(this.#random, this.#members.length)] as string;
      const isWrite = this.#random.next() < 0.5;
      const value = String(1 + ++this.#writes * STEP);
      const input: KeyValueInput = isWrite ? { kind: 'put', key, value } : { kind: 'get', key };
      const pending = this.#history.call(client, input);
      const isAnswered = await (isWrite ? put(broker, key, value, pending) : get(broker, key, pending));
      this.#answered += Number(isAnswered);
      await delay(PAUSE_MS);
    }
  }
}

/** @returns true if the change was applied. */
async function put(
  broker: ChildApp,
  id: string,
  weight: string,
  pending: PendingOperation<KeyValueOutput>,
): Promise<boolean> {
  const response = await ask(broker, `/members/${id}/weight/${weight}`, 'PUT');
  if (response?.ok === true) pending.answered(null);
  // Any other result leaves the outcome unknown.
  else if (response !== undefined && REFUSED.includes(response.status)) pending.refused();
  return response?.ok === true;
}

/** @returns true if the read succeeded. */
async function get(
  broker: ChildApp,
  id: string,
  pending: PendingOperation<KeyValueOutput>,
): Promise<boolean> {
  const response = await ask(broker, '?consistent=true', 'GET');
  const cluster = response?.ok === true ? ((await response.json()) as Cluster) : undefined;
  const member = cluster?.members.find((one) => one.id === id);
  if (member === undefined) pending.refused();
  // Every member starts with weight 1, which stands for an absent key.
  else pending.answered(member.weight === 1 ? null : String(member.weight));
  return member !== undefined;
}

/** Returns undefined if there is no response. */
function ask({ http }: ChildApp, path: string, method: string): Promise<Response | undefined> {
  const signal = AbortSignal.timeout(PATIENCE_MS);
  return fetch(`${http}/api/v1/cluster${path}`, { method, signal }).catch(() => undefined);
}
