/**
 * A broker's part of the target listing. A report stays in the memory of the broker that received it, and a
 * listing asks all brokers, so reports cost no replication.
 */
import type { HostScope } from '@ringwatch/access';
import type {
  AgentTargets,
  ListTargetsReply,
  ListTargetsRequest,
  ReportTargetsRequest,
} from '@ringwatch/contracts/internal/targets';
import { Fault, type Clock } from '@ringwatch/kernel';
import { checkHostId, LIMITS_CEILING } from '@ringwatch/metrics';
import { REPORT_GZIP_BYTES_MAX } from './target-report.ts';

export interface TargetDirectoryOptions {
  readonly clock: Clock;
  /** Sends the request to each other broker. */
  readonly askOthers: (request: ListTargetsRequest) => Promise<ListTargetsReply>[];
}

type Stored = Omit<AgentTargets, 'ageMs'> & { readonly receivedMs: number };

const EXPIRY_MS = 60_000;
const STORED_BYTES_MAX = 64 * 1024 * 1024;
/** A page ends with the report that reaches this size. */
const PAGE_BYTES = 1024 * 1024;
const ENTRY_OVERHEAD_BYTES = 256;
const UNREACHABLE = 'a broker did not respond; the targets of some agents may be missing';

export class TargetDirectory {
  /** Oldest first. */
  readonly #byKey = new Map<string, Stored>();
  #bytes = 0;

  constructor(private readonly options: TargetDirectoryOptions) {}

  /** @throws {Fault} for a host outside `scope`, or a report over a limit. */
  store({ hostId, instance, data }: ReportTargetsRequest, scope: HostScope): void {
    const fault = checkHostId(hostId, LIMITS_CEILING) ?? scope.faultOf(hostId);
    if (fault !== undefined) throw fault;
    const key = `${hostId} ${instance}`;
    // The copy releases the buffer of the whole gRPC message.
    const own = Buffer.alloc(data.length, data);
    const stored = { key, hostId, hosts: scope.patterns, data: own, receivedMs: this.#expire() };
    this.#delete(key);
    if (data.length > REPORT_GZIP_BYTES_MAX || this.#bytes + bytesOf(stored) > STORED_BYTES_MAX) {
      const limits = `${REPORT_GZIP_BYTES_MAX} per agent and ${STORED_BYTES_MAX} per broker`;
      throw new Fault(
        'resource_exhausted',
        `cannot list ${data.length} bytes of targets: the limits are ${limits}`,
      );
    }
    this.#byKey.set(key, stored);
    this.#bytes += bytesOf(stored);
  }

  async list({ after, isLocal }: ListTargetsRequest): Promise<ListTargetsReply> {
    const outcomes = await Promise.allSettled(
      isLocal ? [] : this.options.askOthers({ after, isLocal: true }),
    );
    const others = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? outcome.value : []));
    const nowMs = this.#expire();
    const own = Array.from(this.#byKey.values(), ({ receivedMs, ...agent }) => ({
      ...agent,
      ageMs: nowMs - receivedMs,
    }));
    // Beyond the end of another broker's page, its reports are unknown.
    const [last] = others.flatMap(({ next }) => next || []).sort();
    const known = [...own, ...others.flatMap(({ agents }) => agents)].filter(
      ({ key }) => key > after && (last === undefined || key <= last),
    );
    return {
      ...firstPage(known, last ?? ''),
      warnings: others.length < outcomes.length ? [UNREACHABLE] : [],
    };
  }

  /** @returns the monotonic time. */
  #expire(): number {
    const nowMs = this.options.clock.monotonicMs();
    for (const { key, receivedMs } of this.#byKey.values()) {
      if (nowMs - receivedMs < EXPIRY_MS) break;
      this.#delete(key);
    }
    return nowMs;
  }

  #delete(key: string): void {
    const stored = this.#byKey.get(key);
    if (stored !== undefined) this.#bytes -= bytesOf(stored);
    this.#byKey.delete(key);
  }
}

/** An agent that has changed its broker has two reports, of which the newer one counts. */
function firstPage(known: readonly AgentTargets[], next: string): Omit<ListTargetsReply, 'warnings'> {
  const newest = new Map(known.toSorted((a, b) => b.ageMs - a.ageMs).map((agent) => [agent.key, agent]));
  const agents: AgentTargets[] = [];
  let bytes = 0;
  for (const key of [...newest.keys()].sort()) {
    const agent = newest.get(key) as AgentTargets;
    agents.push(agent);
    bytes += bytesOf(agent);
    if (bytes >= PAGE_BYTES) return { agents, next: key };
  }
  return { agents, next };
}

function bytesOf({ key, hosts, data }: Omit<AgentTargets, 'ageMs'>): number {
  return ENTRY_OVERHEAD_BYTES + 2 * key.length + hosts.join().length + data.length;
}
