/** A gateway's part of the target listing: it decodes the agents' reports, and applies the reader's scope. */
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { HostScope } from '@ringwatch/access';
import type { AgentTargets, ListTargetsReply } from '@ringwatch/contracts/internal/targets';
import { SingleFlight } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { hostOfSeries } from '@ringwatch/samples';
import { z } from 'zod';
import { REPORT_BYTES_MAX, type ActiveTarget, type TargetReport } from './target-report.ts';

/** Prometheus' response, with the field `agent` added. */
export interface TargetList {
  readonly data: {
    readonly activeTargets: (ActiveTarget & { globalUrl: string; agent: string })[];
    readonly droppedTargets: { discoveredLabels: Labels; scrapePool: string; agent: string }[];
    readonly droppedTargetCounts: Readonly<Record<string, number>>;
  };
  readonly warnings?: readonly string[];
}

/** An empty value selects all. */
export interface TargetFilter {
  readonly state: string;
  readonly scrapePool: string;
}

interface Agent extends TargetReport {
  readonly hostId: string;
  readonly scope: HostScope;
}

interface Reports {
  readonly agents: Agent[];
  readonly warnings: Set<string>;
}

const LISTING_BYTES_MAX = 64 * 1024 * 1024;
const PROBLEMS_MAX = 100;

const labels = z.record(z.string(), z.string());
const targetReport = z.object({
  active: z.array(
    z.object({
      discoveredLabels: labels,
      labels,
      scrapePool: z.string(),
      scrapeUrl: z.string(),
      lastError: z.string(),
      lastScrape: z.string(),
      lastScrapeDuration: z.number(),
      health: z.enum(['unknown', 'up', 'down']),
      scrapeInterval: z.string(),
      scrapeTimeout: z.string(),
    }),
  ),
  dropped: z.array(z.object({ scrapePool: z.string(), count: z.int(), listed: z.array(labels) })),
  problems: z.array(z.string()),
});

export class TargetListing {
  readonly #reads = new SingleFlight<Reports>();

  constructor(private readonly readPage: (after: string) => Promise<ListTargetsReply>) {}

  /** Dropped targets and discovery problems belong to no host, so they need a scope of all hosts. */
  async list(reader: HostScope, { state, scrapePool }: TargetFilter): Promise<TargetList> {
    const reports = await this.#reads.run('', () => this.#readAll());
    const isInPool = (item: { readonly scrapePool: string }): boolean =>
      scrapePool === '' || item.scrapePool === scrapePool;
    const activeTargets = (state === 'dropped' ? [] : reports.agents).flatMap((agent) =>
      agent.active
        .filter((target) => isInPool(target) && isVisible(target, agent, reader))
        .map((target) => ({
          ...target,
          globalUrl: target.scrapeUrl,
          agent: reader.has(agent.hostId) ? agent.hostId : '',
        })),
    );
    const unrestricted = reader.isAll ? reports.agents : [];
    const jobs = unrestricted.flatMap(({ hostId, dropped }) =>
      dropped.filter(isInPool).map((job) => ({ ...job, agent: hostId })),
    );
    const counts = new Map<string, number>();
    for (const job of jobs) counts.set(job.scrapePool, (counts.get(job.scrapePool) ?? 0) + job.count);
    const droppedTargets = (state === 'active' ? [] : jobs).flatMap((job) =>
      job.listed.map((discoveredLabels) => ({
        discoveredLabels,
        scrapePool: job.scrapePool,
        agent: job.agent,
      })),
    );
    const problems = unrestricted.flatMap((agent) =>
      agent.problems.map((text) => `agent ${agent.hostId}: ${text}`),
    );
    const warnings = [...reports.warnings, ...problems.slice(0, PROBLEMS_MAX)];
    const data = { activeTargets, droppedTargets, droppedTargetCounts: Object.fromEntries(counts) };
    return { data, ...(warnings.length > 0 && { warnings }) };
  }

  async #readAll(): Promise<Reports> {
    const reports: Reports = { agents: [], warnings: new Set() };
    let bytes = 0;
    let after = '';
    do {
      const page = await this.readPage(after);
      for (const warning of page.warnings) reports.warnings.add(warning);
      for (const agent of page.agents) {
        const { report, size } = await decodeReport(agent);
        bytes += size;
        if (bytes > LISTING_BYTES_MAX) {
          reports.warnings.add(
            `some agents are omitted: the listing is limited to ${LISTING_BYTES_MAX} bytes`,
          );
          return reports;
        }
        reports.agents.push({ ...report, hostId: agent.hostId, scope: new HostScope(agent.hosts) });
      }
      after = page.next;
    } while (after !== '');
    return reports;
  }
}

/** An agent cannot show a target to the readers of a host for which it may not report. */
function isVisible(target: ActiveTarget, agent: Agent, reader: HostScope): boolean {
  const hostId = hostOfSeries((name) => target.labels[name]);
  return reader.has(hostId) && (agent.scope.has(hostId) || reader.has(agent.hostId));
}

async function decodeReport({ data }: AgentTargets): Promise<{ report: TargetReport; size: number }> {
  // The most that a failed decompression can have cost.
  let size = Math.min(REPORT_BYTES_MAX, 1_024 * data.length);
  try {
    const json = await promisify(gunzip)(data, { maxOutputLength: REPORT_BYTES_MAX });
    size = json.length;
    return { report: targetReport.parse(JSON.parse(json.toString())), size };
  } catch {
    return { report: { active: [], dropped: [], problems: ['its list of targets cannot be decoded'] }, size };
  }
}
