/** The writes, queries and viewers that run throughout a deployment, and the audit of their data. */
import assert from 'node:assert/strict';
import { PAUSE_MAX_MS, STEADY_MS, type Journal } from './journal.ts';
import {
  judgeResponse,
  listReports,
  sliceLedger,
  type Ledger,
  type RangeSeconds,
  type Verdict,
} from './judge.ts';
import { parseCounter, type Observer } from './observer.ts';
import { BROKERS, GATEWAYS, type Machine } from './plan.ts';
import { METRIC, nowSeconds, type Sender } from './sender.ts';
import { Viewer } from './viewer.ts';
import { eventually } from './wait.ts';

/** Every report of an agent has this metric. */
const AGENT_METRIC = 'load1';
const RECENT_SECONDS = 30;
/** The old reports are too old for a broker's memory, so their query reads the store. */
const HISTORY_AGE_SECONDS = 3 * 3_600;
const HISTORY_SECONDS = 5;

export class Probes {
  readonly senders: ReadonlyMap<string, Sender>;
  readonly #journal: Journal;
  readonly #observer: Observer;
  readonly #ledger: Ledger;
  readonly #viewers: Viewer[] = [];
  /** The number of acknowledged reports of each agent, by host id. */
  readonly #agentReports = new Map<string, number>();
  readonly #firstSecond = nowSeconds() - HISTORY_AGE_SECONDS;

  constructor(journal: Journal, observer: Observer, senders: ReadonlyMap<string, Sender>) {
    this.senders = senders;
    this.#journal = journal;
    this.#observer = observer;
    this.#ledger = new Map([...senders.values()].flatMap(({ ledger }) => [...ledger]));
  }

  /** @param agents the host id of each agent. */
  async start(agents: ReadonlyMap<Machine, string>): Promise<void> {
    const history = { first: this.#firstSecond, last: this.#firstSecond + HISTORY_SECONDS };
    for (const [name, sender] of this.senders) {
      await sender.send(history);
      void this.#journal.poll('writes', name, () => sender.sendDue());
    }
    for (const [machine, host] of agents) this.#pollAgent(machine, host);
    const { token, ca } = this.#observer;
    const hosts = [...this.#ledger.keys(), ...agents.values()];
    for (const gateway of GATEWAYS) {
      this.#pollQuery(gateway, 'recent', () => ({
        first: nowSeconds() - RECENT_SECONDS,
        last: nowSeconds(),
      }));
      this.#pollQuery(gateway, 'history', () => history);
      const viewer = new Viewer(gateway, this.#journal);
      viewer.watch(hosts, [METRIC, AGENT_METRIC], { gateways: [this.#observer.urlOf(gateway)], token, ca });
      this.#viewers.push(viewer);
    }
  }

  /** Reads back every report since the start of the deployment. The probes must be steady. */
  async audit(): Promise<{ lost: number; acknowledged: number }> {
    for (const viewer of this.#viewers) {
      const skipped = viewer.takeSkipped(this.#ledger, nowSeconds() - STEADY_MS / 1_000);
      if (skipped.length > 0) this.#journal.recordWrong(`the live feed of ${viewer.name}`, skipped);
    }
    const range = { first: this.#firstSecond, last: nowSeconds() };
    let acknowledged = listReports(this.#ledger).length;
    const faulty = new Set<string>();
    // A gateway uses only one broker, so each replica is also read directly.
    const readings = [GATEWAYS[0], ...BROKERS].map((machine) =>
      eventually('a complete audit', PAUSE_MAX_MS, async () => {
        const verdict = await this.#check(machine, range);
        for (const id of verdict.faulty) faulty.add(id);
      }),
    );
    await Promise.all(readings);
    if (faulty.size > 0) this.#journal.log('lost', { reports: [...faulty] });
    let lost = faulty.size;
    for (const [host, count] of this.#agentReports) {
      acknowledged += count;
      lost += await this.#countLostOfAgent(host, count);
    }
    return { lost, acknowledged };
  }

  async #countLostOfAgent(host: string, acknowledged: number): Promise<number> {
    const time = Date.now() / 1_000;
    const query = `${AGENT_METRIC}{instance="${host}"}[${HISTORY_AGE_SECONDS}s]`;
    let stored = 0;
    await eventually(`the reports of ${host}`, PAUSE_MAX_MS, async () => {
      const { data, warnings = [] } = await this.#observer.query(GATEWAYS[1], query, time);
      assert(warnings.length === 0, warnings.join('; '));
      stored = data.result.flatMap(({ values }) => values).length;
    });
    if (stored < acknowledged) this.#journal.log('lost', { host, acknowledged, stored });
    return Math.max(0, acknowledged - stored);
  }

  #pollAgent(machine: Machine, host: string): void {
    let previous = 0;
    void this.#journal.poll('writes', host, async () => {
      const stored = parseCounter(
        await this.#observer.readAgent(machine, '/metrics'),
        'agent_stored_reports_total',
      );
      // A restart resets the counter.
      const added = stored < previous ? stored : stored - previous;
      previous = stored;
      this.#agentReports.set(host, (this.#agentReports.get(host) ?? 0) + added);
      return added > 0;
    });
  }

  #pollQuery(gateway: Machine, subject: string, chooseRange: () => RangeSeconds): void {
    const name = `${gateway}/${subject}`;
    void this.#journal.poll('queries', name, async () => {
      const { outcome, faulty } = await this.#check(gateway, chooseRange());
      if (outcome === 'wrong') this.#journal.recordWrong(name, faulty);
      return outcome === 'complete';
    });
  }

  /** @throws if the query fails or is marked as partial. */
  async #check(machine: Machine, range: RangeSeconds): Promise<Verdict> {
    const acknowledged = sliceLedger(this.#ledger, range);
    const response = await this.#observer.query(
      machine,
      `${METRIC}[${range.last - range.first + 1}s]`,
      range.last,
    );
    const verdict = judgeResponse(response, acknowledged);
    assert(verdict.outcome !== 'partial', `the response is partial: ${response.warnings?.join('; ')}`);
    return verdict;
  }
}
