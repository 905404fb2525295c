/** Watches hosts through one gateway with `live-client`. Each host is a probe of its own. */
import { LiveClient, type LiveClientOptions, type LiveEvent } from '@ringwatch/live-client';
import { PAUSE_MAX_MS, type Journal } from './journal.ts';
import { listReports, reportId, sliceLedger, type Ledger } from './judge.ts';
import { nowSeconds } from './sender.ts';

export class Viewer {
  readonly name: string;
  readonly #journal: Journal;
  readonly #recorders = new Map<string, () => void>();
  readonly #delivered = new Set<string>();
  /** The feed has announced that it may have skipped the reports before this second. */
  #completeFrom = nowSeconds();

  constructor(name: string, journal: Journal) {
    this.name = name;
    this.#journal = journal;
  }

  watch(hosts: readonly string[], metrics: readonly string[], options: LiveClientOptions): void {
    for (const host of hosts)
      this.#recorders.set(host, this.#journal.addProbe('live', `${this.name}/${host}`));
    const client = new LiveClient(options);
    let previous = '';
    client.onState(({ phase, source }) => {
      const state = [phase, source?.state, ...(source?.missing ?? [])].join(', ');
      if (state !== previous) this.#log(state);
      previous = state;
    });
    client.listen(
      { hosts: { globs: [...hosts] }, metrics: { names: [...metrics] } },
      {
        event: (event) => this.#receive(event),
        error: (fault) => this.#log(fault.message),
        end: () => this.#log('ended'),
      },
    );
  }

  /** Returns the acknowledged reports since the previous call that the feed has silently skipped. */
  takeSkipped(ledger: Ledger, last: number): string[] {
    const due = listReports(sliceLedger(ledger, { first: this.#completeFrom, last }));
    this.#completeFrom = Math.max(this.#completeFrom, last + 1);
    return due.filter((id) => !this.#delivered.has(id));
  }

  #receive(event: LiveEvent): void {
    if (event.type !== 'reports') {
      this.#completeFrom = nowSeconds() + 1;
      this.#log(event.type);
    }
    if (event.type !== 'reports' && event.type !== 'snapshot') return;
    for (const { host, timestamp } of event.reports) {
      const id = reportId(host, timestamp);
      // A feed that only delivers stale reports makes no progress.
      const isFresh = Date.now() - timestamp * 1_000 < PAUSE_MAX_MS;
      if (isFresh && !this.#delivered.has(id)) this.#recorders.get(host)?.();
      this.#delivered.add(id);
    }
  }

  #log(state: string): void {
    this.#journal.log('viewer', { viewer: this.name, state });
  }
}
