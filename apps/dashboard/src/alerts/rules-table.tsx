import type { JSX } from 'preact';
import { formatAge } from '../format/units.ts';
import { EXPLORE, formatRoute, navigate } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';
import { alertMatches, hasWords, labelPairs } from './active-alerts.ts';
import type { Alert, RuleGroup } from './rules-api.ts';

export interface RulesTableProps {
  readonly groups: readonly RuleGroup[];
  readonly find: string;
}

type Rule = RuleGroup['rules'][number];

const RULES_MAX = 500;
const HEALTH = {
  ok: ['ok', 'status-online'],
  err: ['error', 'status-offline'],
  unknown: ['unknown', 'status-unknown'],
} as const;

/** The rules that match the filter or have a matching alert. Rules with an error come first. */
export function RulesTable({ groups, find }: RulesTableProps): JSX.Element {
  const rows = groups
    .flatMap(({ name: group, rules }) => rules.map((rule) => ({ group, rule })))
    .filter(
      ({ group, rule }) =>
        hasWords(find, [
          group,
          rule.type === 'recording' ? `record=${rule.name}` : `alertname=${rule.name}`,
          rule.query,
          ...labelPairs(rule.labels),
        ]) || alertsOf(rule).some((alert) => alertMatches(alert, find)),
    )
    .sort((a, b) => Number(b.rule.health === 'err') - Number(a.rule.health === 'err'));
  return (
    <>
      <h2>
        Rules <span class="muted">{rows.length}</span>
      </h2>
      {rows.length > RULES_MAX && (
        <p class="note note-info">
          Only the first {RULES_MAX} of {rows.length} rules are shown. Use Find to narrow the list.
        </p>
      )}
      {rows.length > 0 && (
        <div class="card table-card">
          <table class="rules-table">
            <caption class="visually-hidden">Rules and their health</caption>
            <thead>
              <tr>
                <th scope="col">Rule</th>
                <th scope="col">Health</th>
                <th scope="col">Alerts</th>
                <th scope="col">For</th>
                <th scope="col">Group</th>
                <th scope="col">Expression</th>
              </tr>
            </thead>
            <tbody>
              {rows.slice(0, RULES_MAX).map((row, i) => (
                <RuleRow key={i} {...row} />
              ))}
            </tbody>
          </table>
        </div>
      )}
    </>
  );
}

function alertsOf(rule: Rule): readonly Alert[] {
  return rule.type === 'recording' ? [] : (rule.alerts ?? []);
}

function RuleRow({ group, rule }: { readonly group: string; readonly rule: Rule }): JSX.Element {
  const [health, colour] = HEALTH[rule.health];
  const counts = (['firing', 'pending'] as const).flatMap((state) => {
    const count = alertsOf(rule).filter((alert) => alert.state === state).length;
    return count === 0 ? [] : [`${count} ${state}`];
  });
  const forSeconds = rule.type === 'recording' ? 0 : rule.duration;
  const to = { ...EXPLORE, queries: [rule.query] };
  return (
    <tr>
      <th scope="row">
        {shownName(rule.name)}
        {rule.type === 'recording' && <span class="badge">recording</span>}
      </th>
      <td class={`status-text ${colour}`}>{health}</td>
      <td class="active">{counts.join(', ')}</td>
      <td class="muted detail">{forSeconds > 0 && formatAge(forSeconds * 1_000)}</td>
      <td class="muted detail">{shownName(group)}</td>
      <td class="expression">
        {rule.query.trim() !== '' && (
          <a href={formatRoute(to)} onClick={(event) => followLink(event, () => navigate(to))}>
            <code>{rule.query}</code>
          </a>
        )}
        {rule.lastError && <p class="rule-error">{rule.lastError}</p>}
      </td>
    </tr>
  );
}
