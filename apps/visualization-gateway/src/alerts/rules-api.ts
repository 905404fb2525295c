/** Prometheus' `/rules` and `/alerts`: the brokers' rules, and the gateway's own. */
import type { HostScope } from '@ringwatch/access';
import { encodeRules, type ClusterWatch } from '@ringwatch/alerting';
import type { BrokerQueries } from '@ringwatch/broker-client';
import { toFault } from '@ringwatch/kernel';
import { brokerFault } from '../broker-fault.ts';
import { invalidParameter, type Parameters } from '../prometheus/parameters.ts';

interface Group {
  readonly name: string;
  readonly file: string;
  readonly rules: readonly Rule[];
}

interface Rule {
  readonly name: string;
  /** Absent in a recording rule. */
  readonly alerts?: readonly object[];
}

export interface RulesRequest {
  readonly parameters: Parameters;
  readonly scope: HostScope;
  readonly signal: AbortSignal;
}

export class RulesApi {
  constructor(
    private readonly brokers: Pick<BrokerQueries, 'getRules'>,
    private readonly watch: Pick<ClusterWatch, 'statuses'>,
  ) {}

  /** Without brokers the response has a warning and the gateway's alerts, which explain the failure. */
  async respond(listing: 'rules' | 'alerts', request: RulesRequest): Promise<object> {
    const narrow = listing === 'rules' ? filterOf(request.parameters) : undefined;
    const { groups: all, warnings } = await this.#read(request);
    const data =
      narrow === undefined
        ? { alerts: all.flatMap(({ rules }) => rules.flatMap(({ alerts = [] }) => alerts)) }
        : { groups: narrow(all) };
    return { status: 'success', data, ...(warnings.length > 0 && { warnings }) };
  }

  async #read({ scope, signal }: RulesRequest): Promise<{ groups: Group[]; warnings: readonly string[] }> {
    // The gateway's alerts concern no host, and name the gateway's machine.
    const statuses = scope.isAll ? this.watch.statuses : [];
    const own = groupsIn(encodeRules(statuses, { mayRead: undefined, bytesMax: Infinity }).data);
    try {
      const onlyHosts = scope.isAll ? undefined : { patterns: scope.patterns };
      const { data, warnings } = await this.brokers.getRules({ onlyHosts }, { signal });
      return { groups: [...groupsIn(data), ...own], warnings };
    } catch (error) {
      const fault = toFault(error);
      const why = fault.code === 'unimplemented' ? 'upgrade the brokers' : brokerFault(fault).detail;
      return {
        groups: own,
        warnings: [`partial response: the brokers' rules and alerts are missing: ${why}`],
      };
    }
  }
}

function groupsIn(data: string): Group[] {
  return (JSON.parse(data) as { groups: Group[] }).groups;
}

function filterOf(parameters: Parameters): (groups: readonly Group[]) => Group[] {
  const type = parameters.text('type').toLowerCase();
  if (!['', 'alert', 'record'].includes(type))
    throw invalidParameter('type', `the type is ${JSON.stringify(type)}; use alert or record`);
  const accepts = (name: string): ((value: string) => boolean) => {
    const wanted = new Set(parameters.all(name));
    return (value) => wanted.size === 0 || wanted.has(value);
  };
  const [isRule, isGroup, isFile] = [accepts('rule_name[]'), accepts('rule_group[]'), accepts('file[]')];
  const withoutAlerts = parameters.flag('exclude_alerts');
  const hasType = ({ alerts }: Rule): boolean => type !== (alerts === undefined ? 'alert' : 'record');
  return (groups) =>
    groups.flatMap((group) => {
      if (!isGroup(group.name) || !isFile(group.file)) return [];
      const named = group.rules.filter((rule) => hasType(rule) && isRule(rule.name));
      const rules = withoutAlerts
        ? named.map((rule) => ({ ...rule, ...(rule.alerts && { alerts: [] }) }))
        : named;
      return rules.length === 0 ? [] : [{ ...group, rules }];
    });
}
