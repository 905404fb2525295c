/** Prometheus' `/rules` and `/alerts`: the brokers' rules, and the gateway's own. */
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import type { HostScope } from '@ringwatch/access';
import {
  encodeRules,
  LISTING_BYTES_MAX,
  type AlertRoutes,
  type ClusterWatch,
  type SilenceIndex,
} from '@ringwatch/alerting';
import type { BrokerQueries } from '@ringwatch/broker-client';
import type { GetRulesRequest } from '@ringwatch/contracts';
import { toFault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { brokerFault } from '../broker-fault.ts';
import type { Parameters } from '../parameters.ts';
import type { AlertingRule } from './alert-schemas.ts';
import { createRuleSelection, type Group } from './rule-selection.ts';

interface Listing {
  readonly groups: Group[];
  readonly alertmanagerUrl?: string | undefined;
  readonly hasAlertmanager?: boolean | undefined;
  readonly hasReceivers?: boolean | undefined;
  readonly warnings: readonly string[];
}

export interface Caller {
  readonly scope: HostScope;
  readonly signal: AbortSignal;
}

export interface RulesRequest extends Caller {
  readonly parameters: Parameters;
}

const DEADLINE_MS = 15_000;

export class RulesApi {
  constructor(
    private readonly brokers: Pick<BrokerQueries, 'getRules'>,
    private readonly watch: Pick<ClusterWatch, 'statuses'>,
    private readonly silences: Pick<SilenceIndex, 'findSilenced'>,
    private readonly routes?: AlertRoutes,
  ) {}

  /** Without brokers the response has a warning and the gateway's alerts, which explain the failure. */
  async respond(listing: 'rules' | 'alerts', request: RulesRequest): Promise<object> {
    const narrow = listing === 'rules' ? createRuleSelection(request.parameters) : undefined;
    const omitsAlerts = listing === 'rules' && request.parameters.flag('exclude_alerts');
    const { groups: all, warnings } = await this.#read(request, { omitsAlerts });
    const data =
      narrow === undefined
        ? { alerts: all.flatMap(({ rules }) => rules.flatMap(({ alerts = [] }) => alerts)) }
        : narrow(all);
    return { status: 'success', data, ...(warnings.length > 0 && { warnings }) };
  }

  /** The rules with alerts or errors, including silenced and recently resolved alerts. */
  overview(caller: Caller): Promise<Listing> {
    return this.#read(caller, { isOverview: true });
  }

  async listAlertingRules(caller: Caller): Promise<AlertingRule[]> {
    const { groups } = await this.#read(caller, { omitsAlerts: true });
    return groups
      .flatMap(({ rules }) => rules)
      .filter((rule): rule is AlertingRule => 'duration' in rule)
      .map(({ name, key, query, duration, labels, annotations }) => {
        return { name, key, query, duration, labels, annotations };
      });
  }

  async #read(
    { scope, signal }: Caller,
    form: Pick<GetRulesRequest, 'isOverview' | 'omitsAlerts'>,
  ): Promise<Listing> {
    // The gateway's alerts concern no host, and name the gateway's machine.
    const statuses = scope.isAll ? this.watch.statuses : [];
    const overview = form.isOverview ? this.silences : undefined;
    const encoded = await encodeRules(statuses, {
      mayRead: undefined,
      bytesMax: Infinity,
      clock: systemClock,
      overview,
      routes: this.routes,
    });
    // The brokers' receivers get the rules' alerts, and this gateway may have others.
    const { hasReceivers: _, ...own } = parseListing(encoded.data);
    try {
      const onlyHosts = scope.isAll ? undefined : { patterns: scope.patterns };
      const request = { onlyHosts, ...form, acceptsGzip: true };
      const { data, gzipData, warnings } = await this.brokers.getRules(request, {
        signal,
        deadlineMs: DEADLINE_MS,
      });
      const inflated =
        gzipData && (await promisify(gunzip)(gzipData, { maxOutputLength: LISTING_BYTES_MAX }));
      const listing = parseListing(inflated?.toString() ?? data);
      return { ...own, ...listing, groups: [...listing.groups, ...own.groups], warnings };
    } catch (error) {
      const why = brokerFault(toFault(error)).detail;
      return {
        ...own,
        warnings: [`partial response: the brokers' rules and alerts are missing: ${why}`],
      };
    }
  }
}

function parseListing(data: string): Omit<Listing, 'warnings'> {
  return JSON.parse(data) as Omit<Listing, 'warnings'>;
}
