/** Tests the receivers of one process, and compares them with those of other processes. */
import { xxh32 } from '@ringwatch/hash-ring';
import { noReceiver, type Notifier } from './notifier.ts';
import type { Receiver } from './receiver.ts';

/** By kind: `alerts`, and at a broker also `heartbeat`. Empty if the process evaluates no rules. */
export type ReceiverDigests = Readonly<Record<string, number>>;

export interface ProcessTest {
  /** `ROLE/NAME`. */
  readonly process: string;
  readonly results: readonly { readonly name: string; readonly problem?: string | undefined }[];
  /** Why the process has no results. */
  readonly problem?: string | undefined;
  readonly digests: ReceiverDigests;
}

export interface ReceiverTesterOptions {
  readonly role: 'broker' | 'gateway';
  readonly name: () => string;
  readonly evaluateRules: boolean;
  readonly notifier: Pick<Notifier, 'test' | 'receivers'>;
  /** By source of receivers: why it is not applied. The test then used the previous receivers, and fails. */
  readonly problems?: ReadonlyMap<string, string | undefined>;
}

export class ReceiverTester {
  constructor(private readonly options: ReceiverTesterOptions) {}

  get digests(): ReceiverDigests {
    const { role, evaluateRules, notifier } = this.options;
    const { receivers } = notifier;
    const alerts = digestReceivers(receivers.filter(({ kind }) => kind !== 'heartbeat'));
    const heartbeat = digestReceivers(receivers.filter(({ kind }) => kind === 'heartbeat'));
    return evaluateRules ? { alerts, ...(role === 'broker' && { heartbeat }) } : {};
  }

  get process(): string {
    return `${this.options.role}/${this.options.name()}`;
  }

  /** @param only a receiver's name, or '' for all. @throws {Fault} `not_found`. */
  checkName(only: string): void {
    if (!this.#has(only)) throw noReceiver(only, this.options.notifier.receivers);
  }

  /** A process that lacks the receiver has no results. */
  async test(only: string, signal: AbortSignal): Promise<ProcessTest> {
    const { process, digests } = this;
    const results = this.#has(only)
      ? await this.options.notifier.test(only, signal, `ringwatch ${process}`)
      : [];
    const stale = Array.from(this.options.problems ?? [], ([name, problem]) => ({ name, problem }));
    return { process, results: [...results, ...stale.filter(({ problem }) => problem)], digests };
  }

  #has(only: string): boolean {
    return this.options.notifier.receivers.some(({ name }) => only === '' || name === only);
  }
}

/** The digest is public, so no secret enters it. It ignores the order, and is 0 without receivers. */
function digestReceivers(receivers: readonly Receiver[]): number {
  const texts = receivers.map(({ kind, name, destination = name, filter }) => {
    const matchers = filter?.tests.map((test) => `${test.name}${test.type}${test.value}`);
    return JSON.stringify([kind, destination, matchers?.toSorted()]);
  });
  return texts.length === 0 ? 0 : xxh32(texts.toSorted().join());
}

export function untested(process: string, problem: string): ProcessTest {
  return { process, results: [], problem, digests: {} };
}

/** Describes each process that would not notify as the first process does. */
export function listTestWarnings([reference, ...others]: readonly ProcessTest[]): string[] {
  if (reference === undefined)
    return ['only the broker that evaluates rules was tested; upgrade all brokers'];
  const warnings: string[] = [];
  for (const { process, results, problem, digests } of others) {
    if (problem !== undefined) warnings.push(`${process} sent no test message: ${problem}`);
    if (Object.entries(digests).some(([kind, digest]) => digest !== (reference.digests[kind] ?? digest))) {
      const hasNone = Object.values(digests).every((digest) => digest === 0);
      const difference = hasNone ? 'no receivers, unlike' : 'other receivers than';
      warnings.push(
        `${process} has ${difference} ${reference.process}; ` +
          'start both with the same --receivers, --alertmanager-url and --webhook-url',
      );
    }
    for (const result of results)
      if (result.problem !== undefined)
        warnings.push(`${process} cannot send to ${result.name}: ${result.problem}`);
  }
  return warnings;
}
