/** Agents without a machine: each has its own connection and schema, and sends a backlog in batches. */
import { IngestStream, type IngestStreamOptions } from '@ringwatch/broker-client';
import { systemClock } from '@ringwatch/kernel/system';
import { schemaOf, type Report, type Schema } from '@ringwatch/metrics';
import { framedChannels } from '@ringwatch/service';
import { AGENT, hostIdOf, listReportKeys, rackOf, valueOf } from './host-models.ts';

const BATCH_REPORTS_MAX = 100;
/** One thread cannot complete the handshakes of all agents within their timeouts. */
const STARTS_PER_STEP = 40;

export interface AgentStream {
  /** @throws if a broker refuses a report. */
  send(reports: readonly Report[]): Promise<void>;
  close(): void;
}

/** The client of real agents. */
export function openIngestStream(
  host: number,
  options: Pick<IngestStreamOptions, 'brokers' | 'credentials' | 'sharesCommits'>,
): AgentStream {
  const createChannel = framedChannels(systemClock);
  const stream = new IngestStream({ sharesCommits: true, createChannel, ...options, key: hostIdOf(host) });
  return {
    async send(reports) {
      const [refusal] = (await stream.send(reports)).refusals;
      if (refusal !== undefined) throw refusal.fault;
    },
    close: () => stream.close(),
  };
}

export interface AgentOptions {
  readonly connect: (host: number) => AgentStream;
  /** The time of step 0, in Unix milliseconds. */
  readonly firstMs: number;
  /** The step of the first report. Default: 0. */
  readonly firstStep?: number;
}

/** The reports of one agent. */
export class ReportSource {
  readonly #host: number;
  readonly #firstMs: number;
  readonly #schema: Schema;
  /** The series of each column of the schema. */
  readonly #columns: readonly number[];

  constructor(host: number, firstMs: number) {
    this.#host = host;
    this.#firstMs = firstMs;
    const keys = listReportKeys(AGENT, host);
    this.#schema = schemaOf(keys.toSorted());
    const positions = new Map(keys.map((key, i) => [key, i]));
    this.#columns = this.#schema.keys.map((key) => positions.get(key) as number);
  }

  reportAt(step: number): Report {
    const host = this.#host;
    const values = Buffer.allocUnsafe(8 * this.#columns.length);
    const view = new DataView(values.buffer, values.byteOffset, values.length);
    this.#columns.forEach((series, i) => view.setFloat64(8 * i, valueOf(AGENT, host, series, step), true));
    return {
      hostId: hostIdOf(host),
      timestamp: (this.#firstMs + step * AGENT.intervalMs) / 1_000,
      intervalMs: AGENT.intervalMs,
      labels: { rack: rackOf(host) },
      schema: this.#schema,
      values,
      late: false,
    };
  }
}

class SimulatedAgent {
  readonly #fleet: SimulatedAgents;
  readonly #source: ReportSource;
  readonly stream: AgentStream;
  acknowledged = 0;
  #isSending = false;

  constructor(fleet: SimulatedAgents, source: ReportSource, stream: AgentStream) {
    this.#fleet = fleet;
    this.#source = source;
    this.stream = stream;
  }

  /** @throws if a broker refuses a report. */
  async catchUp(): Promise<void> {
    if (this.#isSending) return;
    this.#isSending = true;
    while (this.acknowledged < this.#fleet.steps) {
      const length = Math.min(this.#fleet.steps - this.acknowledged, BATCH_REPORTS_MAX);
      const first = this.#fleet.firstStep + this.acknowledged;
      const reports = Array.from({ length }, (_, i) => this.#source.reportAt(first + i));
      await this.stream.send(reports);
      this.acknowledged += length;
    }
    this.#isSending = false;
  }
}

export class SimulatedAgents {
  /** The reports that each agent has taken. */
  steps = 0;
  readonly #count: number;
  readonly #options: AgentOptions;
  readonly #agents: SimulatedAgent[] = [];
  #failure: Error | undefined;

  constructor(count: number, options: AgentOptions) {
    this.#count = count;
    this.#options = options;
  }

  get firstStep(): number {
    return this.#options.firstStep ?? 0;
  }

  /** The acknowledged reports of all agents. */
  get acknowledged(): number {
    return this.#agents.reduce((sum, agent) => sum + agent.acknowledged, 0);
  }

  get backlog(): number {
    return this.steps * this.#count - this.acknowledged;
  }

  /** All agents take a report at the same instant, as real agents do. @throws after a refused report. */
  report(): void {
    if (this.#failure !== undefined) throw this.#failure;
    this.steps++;
    this.#startAgents();
    for (const agent of this.#agents) agent.catchUp().catch((error: Error) => (this.#failure ??= error));
  }

  close(): void {
    for (const { stream } of this.#agents) stream.close();
  }

  #startAgents(): void {
    const { firstMs, connect } = this.#options;
    const started = Math.min(this.#count, this.steps * STARTS_PER_STEP);
    for (let host = this.#agents.length; host < started; host++) {
      const stream = connect(host);
      this.#agents.push(new SimulatedAgent(this, new ReportSource(host, firstMs), stream));
    }
  }
}
