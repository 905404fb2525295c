/** Brokers of three clusters and their copies start, claim, stop and crash, in any interleaving. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Claimant, OwnerRecord } from './owner-record.ts';
import type { OwnerStore } from './owner-store.ts';
import { Ownership } from './ownership.ts';

const CLUSTERS = ['a', 'b', 'c'];
const action = fc.record({
  kind: fc.constantFrom('start', 'start', 'claim', 'step', 'step', 'step', 'step', 'stop', 'crash', 'flush'),
  pick: fc.nat(63),
  cluster: fc.constantFrom(...CLUSTERS),
  broker: fc.constantFrom('one', 'two'),
  /** The original data directory, or a copy on the same or on another machine. */
  folder: fc.constantFrom(0, 0, 1, 2),
  takesOver: fc.option(fc.constantFrom(...CLUSTERS), { nil: undefined, freq: 2 }),
  isHeld: fc.constantFrom(false, false, false, true),
});

type Action = typeof action extends fc.Arbitrary<infer T> ? T : never;
type Bug =
  | 'blind write'
  | 'unseen means stopped'
  | 'always new'
  | 'hold ignored'
  | 'one folder'
  | 'no memory';

interface Run {
  readonly claimant: Claimant;
  readonly action: Action;
  readonly isFirstRun: boolean;
  ownership: Ownership;
  state: 'running' | 'stopping' | 'gone';
  isBusy: boolean;
  hasDecided: boolean;
}

class Model {
  #record: OwnerRecord | undefined;
  readonly #runs: Run[] = [];
  /** The runs that the database has accepted since its last takeover or flush. */
  #admitted: Run[] = [];
  readonly #commands: { readonly run: Run; readonly execute: () => void }[] = [];
  violation: string | undefined;

  constructor(private readonly bug?: Bug) {}

  async apply(action: Action): Promise<void> {
    const running = this.#runs.filter(({ state }) => state === 'running');
    const run = running[action.pick % running.length];
    if (action.kind === 'start') this.#start(action);
    else if (action.kind === 'step')
      this.#commands.splice(action.pick % this.#commands.length, 1)[0]?.execute();
    else if (action.kind === 'flush' && action.pick < 16) [this.#record, this.#admitted] = [undefined, []];
    else if (action.kind === 'crash' && run !== undefined) run.state = 'gone';
    else if (action.kind === 'claim' && run?.isBusy === false) void this.#claim(run);
    else if (action.kind === 'stop' && run?.isBusy === false) {
      run.state = 'stopping';
      void run.ownership.release().then(() => (run.state = 'gone'));
    }
    for (let turn = 0; turn < 8; turn++) await Promise.resolve();
  }

  #start(action: Action): void {
    const { cluster, broker, folder, takesOver, isHeld } = action;
    const relatives = this.#runs.filter(
      (run) => run.action.cluster === cluster && run.action.broker === broker,
    );
    if (relatives.some((run) => run.action.folder === folder && run.state !== 'gone')) return;
    const scope = folder === 2 ? 'remote' : 'local';
    const path = this.bug === 'one folder' ? '/data' : `/data-${folder}`;
    const process = { scope, id: String(this.#runs.length), startedMs: this.#runs.length };
    const claimant: Claimant = {
      clusterId: cluster,
      broker: { id: broker, host: scope, path, inode: path, process },
      isNew: relatives.length === 0 || this.bug === 'always new',
      isMigrated: false,
      takesOver,
      listsAllBrokers: () => !isHeld || this.bug === 'hold ignored',
      probe: (other) => {
        if (other.scope !== scope) return this.bug === 'unseen means stopped' ? 'stopped' : 'unknown';
        return this.#runs[Number(other.id)]?.state === 'gone' ? 'stopped' : 'running';
      },
    };
    const ownership = this.#open(claimant);
    const isFirstRun = relatives.length === 0;
    const run: Run = {
      claimant,
      action,
      isFirstRun,
      ownership,
      state: 'running',
      isBusy: false,
      hasDecided: false,
    };
    this.#runs.push(run);
    void this.#claim(run);
  }

  #open(claimant: Claimant): Ownership {
    const send = <T>(command: (run: Run) => T): Promise<T> =>
      new Promise((resolve) => {
        const run = this.#runs[Number(claimant.broker.process.id)] as Run;
        this.#commands.push({ run, execute: () => run.state !== 'gone' && resolve(command(run)) });
      });
    const store: Pick<OwnerStore, 'read' | 'replace'> = {
      read: () => send(() => ({ record: this.#record, text: JSON.stringify(this.#record), writers: [] })),
      replace: ({ text }, record) =>
        send((run) => {
          if (text !== JSON.stringify(this.#record) && this.bug !== 'blind write') return false;
          if (run.state === 'running') this.#admit(run);
          this.#record = record;
          return true;
        }),
    };
    return new Ownership(store, claimant, 'the database');
  }

  async #claim(run: Run): Promise<void> {
    if (this.bug === 'no memory') run.ownership = this.#open(run.claimant);
    run.isBusy = true;
    await run.ownership.claim().catch(() => undefined);
    run.isBusy = false;
    run.hasDecided = true;
  }

  /** Checks a write of the record against the true state of all processes. */
  #admit(run: Run): void {
    const { cluster, broker, takesOver } = run.action;
    const owner = this.#record?.clusterId ?? cluster;
    const isForced = takesOver === owner && !run.hasDecided;
    const running = this.#admitted.filter((other) => other !== run && other.state === 'running');
    const twins = running.filter(({ action }) => action.broker === broker);
    if (owner === cluster) {
      if (twins.length > 0 && !isForced) this.violation ??= 'a copy joins its running original';
      this.#admitted = [...this.#admitted.filter((other) => !twins.includes(other)), run];
      return;
    }
    if (run.hasDecided) this.violation ??= 'a running broker takes a database';
    else if (!isForced && running.length > 0) this.violation ??= 'a running owner is replaced';
    else if (!isForced && !run.isFirstRun) this.violation ??= 'a restarted broker takes a database';
    else if (!isForced && this.#admitted.every(({ action }) => action.isHeld))
      this.violation ??= 'an owner that may have rolled back is replaced';
    this.#admitted = [run];
  }
}

async function findViolation(actions: readonly Action[], bug?: Bug): Promise<string | undefined> {
  const model = new Model(bug);
  for (const one of actions) await model.apply(one);
  return model.violation;
}

const history = fc.array(action, { minLength: 60, maxLength: 120 });

test('a database changes hands only by an operator, or from a stopped cluster to a new one', async () => {
  const property = fc.asyncProperty(history, async (actions) => {
    expect(await findViolation(actions)).toBeUndefined();
  });
  await fc.assert(property, { numRuns: 500 });
});

test.each<[Bug, string]>([
  ['blind write', 'a running owner is replaced'],
  ['unseen means stopped', 'a running owner is replaced'],
  ['always new', 'a restarted broker takes a database'],
  ['hold ignored', 'an owner that may have rolled back is replaced'],
  ['one folder', 'a copy joins its running original'],
  ['no memory', 'a running broker takes a database'],
])('the model finds the planted bug "%s"', async (bug, violation) => {
  const property = fc.asyncProperty(history, async (actions) => {
    if ((await findViolation(actions, bug)) === violation) throw new Error(violation);
  });
  const hunt = fc.assert(property, { seed: 1, numRuns: 5_000, endOnFailure: true });
  await expect(hunt).rejects.toMatchObject({ cause: { message: violation } });
});
