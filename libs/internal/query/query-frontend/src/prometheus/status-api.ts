/** The endpoints of the Prometheus API that describe the system: targets, Alertmanagers and settings. */
import type { AlertClient } from '@ringwatch/broker-client/internal';
import { toFault } from '@ringwatch/kernel';
import { formatDuration } from '@ringwatch/promql/internal';
import { TargetListing } from '@ringwatch/scrape';
import type { RulesRequest } from '../alerts/rules-api.ts';
import { brokerFault } from '../broker-fault.ts';
import { invalidParameter } from '../parameters.ts';

export type StatusName =
  | 'targets'
  | 'scrape_pools'
  | 'alertmanagers'
  | 'flags'
  | 'config'
  | 'runtimeinfo'
  | 'buildinfo';

interface StatusOptions {
  readonly brokers: Pick<AlertClient, 'listTargets' | 'listAlertmanagers'>;
  readonly settings: { readonly historyRetentionMs: number; check(): { readonly state: string } };
  readonly build: { readonly version: string; readonly commit: string };
  readonly queryDeadlineMs: number;
}

interface StatusResult {
  readonly data: object;
  readonly warnings?: readonly string[];
}

/** Clients read `external_labels` from this text, and no such label applies to stored series. */
const CONFIG_YAML = '# Each agent has its own scrape jobs: see /prometheus/api/v1/targets.\nglobal: {}\n';

/** Grafana and other clients enable features by this version. */
const PROMETHEUS_VERSION = '3.5.0';

export class StatusApi {
  readonly #targets: TargetListing;

  constructor(private readonly options: StatusOptions) {
    this.#targets = new TargetListing((after) => options.brokers.listTargets(after).catch(throwForClient));
  }

  async respond(name: StatusName, request: RulesRequest): Promise<StatusResult> {
    const { settings, build, queryDeadlineMs } = this.options;
    const retention = formatDuration(settings.historyRetentionMs);
    switch (name) {
      case 'targets':
        return this.#listTargets(request);
      case 'scrape_pools':
        return this.#listScrapePools(request);
      case 'alertmanagers':
        return this.#listAlertmanagers(request);
      case 'config':
        return { data: { yaml: CONFIG_YAML } };
      case 'flags':
        return {
          data: {
            'query.timeout': formatDuration(queryDeadlineMs),
            'storage.tsdb.retention.time': retention,
          },
        };
      case 'buildinfo':
        return {
          // Grafana treats a server whose response has `features` as Mimir.
          data: {
            version: PROMETHEUS_VERSION,
            revision: build.commit,
            branch: `ringwatch-${build.version}`,
            buildUser: '',
            buildDate: '',
            goVersion: '',
          },
        };
      case 'runtimeinfo':
        return {
          data: {
            startTime: new Date(performance.timeOrigin).toISOString(),
            serverTime: new Date().toISOString(),
            reloadConfigSuccess: settings.check().state === 'ok',
            storageRetention: retention,
          },
        };
    }
  }

  #listTargets({ parameters, scope }: RulesRequest): Promise<StatusResult> {
    const state = parameters.text('state').toLowerCase();
    if (!['', 'any', 'active', 'dropped'].includes(state))
      throw invalidParameter('state', `the state is ${JSON.stringify(state)}; use active, dropped or any`);
    return this.#targets.list(scope, { state, scrapePool: parameters.text('scrapePool') });
  }

  /** The counts of dropped targets also name the jobs that have no target. */
  async #listScrapePools({ scope }: RulesRequest): Promise<StatusResult> {
    const listing = await this.#targets.list(scope, { state: 'active', scrapePool: '' });
    const pools = new Set(Object.keys(listing.data.droppedTargetCounts));
    for (const { scrapePool } of listing.data.activeTargets) pools.add(scrapePool);
    return { ...listing, data: { scrapePools: [...pools].sort() } };
  }

  /** The addresses belong to no host, so a reader with a scope gets none. */
  async #listAlertmanagers({ scope, signal }: RulesRequest): Promise<StatusResult> {
    const { urls } = scope.isAll
      ? await this.options.brokers.listAlertmanagers(signal).catch(throwForClient)
      : { urls: [] };
    return { data: { activeAlertmanagers: urls.map((url) => ({ url })), droppedAlertmanagers: [] } };
  }
}

function throwForClient(error: unknown): never {
  throw brokerFault(toFault(error));
}
