import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { formatAge, formatValue } from '../format/units.ts';
import { EXPLORE, formatRoute, navigate } from '../route.ts';
import { withCarriedTime } from '../shell/carried-time.ts';
import { followLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';
import { alertMatches, hasWords, labelPairs } from './active-alerts.ts';
import { getRules, type Alert, type RuleGroup, type RuleListing } from './rules-api.ts';
import { usePages } from './use-pages.tsx';

export interface RulesTableProps {
  /** The rules with alerts or errors. It is refreshed more often than the list of all rules. */
  readonly overview: RuleListing;
  readonly find: string;
}

type Rule = RuleGroup['rules'][number];

interface Row {
  readonly group: RuleGroup;
  readonly rule: Rule;
}

const FIRST_RULES = 50;
const REFRESH_MS = 15_000;
const MANY_RULES = { count: 500, refreshMs: 60_000 };
const HEALTH = {
  ok: ['ok', 'status-online'],
  err: ['error', 'status-offline'],
  unknown: ['unknown', 'status-unknown'],
} as const;

/** The rules that match the filter or have a matching alert. Rules with an error come first. */
export function RulesTable({ overview, find }: RulesTableProps): JSX.Element {
  const [isByCost, setByCost] = useState(false);
  const [refreshMs, setRefreshMs] = useState(REFRESH_MS);
  const polled = usePolled('rules', getRules, refreshMs);
  const all = useMemo(() => mergeRows(polled.value, overview), [polled.value, overview]);
  const sharedNames = useMemo(() => sharedNamesOf(all), [all]);
  const hasMany = all.length > MANY_RULES.count;
  useEffect(() => setRefreshMs(hasMany ? MANY_RULES.refreshMs : REFRESH_MS), [hasMany]);
  const rank = ({ rule }: Row): number =>
    isByCost ? (rule.samplesRead ?? rule.evaluationTime ?? 0) : Number(rule.health === 'err');
  const rows = all.filter((row) => find === '' || rowMatches(row, find)).sort((a, b) => rank(b) - rank(a));
  const { shown, more } = usePages(rows, FIRST_RULES, 'rules');
  return (
    <>
      <div class="rules-head">
        <h2>
          Rules <span class="muted">{rows.length}</span>
        </h2>
        <button type="button" class="button" aria-pressed={isByCost} onClick={() => setByCost(!isByCost)}>
          Costliest first
        </button>
      </div>
      <QueryNotes
        polled={polled}
        warnings={polled.value?.warnings.filter((text) => !overview.warnings.includes(text)) ?? []}
      />
      {rows.length > 0 && (
        <div class="card table-card">
          <table class="rules-table">
            <caption class="visually-hidden">Rules and their health</caption>
            <thead>
              <tr>
                <th scope="col">Rule</th>
                <th scope="col">Health</th>
                <th scope="col">Alerts</th>
                <th scope="col">Cost</th>
                <th scope="col">For</th>

                <th scope="col">Expression</th>
              </tr>
            </thead>
            <tbody>
              {shown.map((row, i) => (
                <RuleRow key={i} {...row} showsFile={sharedNames.has(row.group.name)} />
              ))}
            </tbody>
          </table>
        </div>
      )}
      {more}
    </>
  );
}

function mergeRows(listing: RuleListing | undefined, overview: RuleListing): Row[] {
  const rowsOf = (groups: readonly RuleGroup[]): Row[] =>
    groups.flatMap((group) => group.rules.map((rule) => ({ group, rule })));
  const keyOf = ({ group, rule }: Row): string =>
    JSON.stringify([group.file, group.name, rule.name, rule.query, rule.labels]);
  const active = rowsOf(overview.groups);
  const keys = new Set(active.map(keyOf));
  return [...active, ...rowsOf(listing?.groups ?? []).filter((row) => !keys.has(keyOf(row)))];
}

function rowMatches({ group, rule }: Row, find: string): boolean {
  const name = `${rule.type === 'recording' ? 'record' : 'alertname'}=${rule.name}`;
  return (
    hasWords(find, [group.name, group.file ?? '', name, rule.query, ...labelPairs(rule.labels)]) ||
    alertsOf(rule).some((alert) => alertMatches(alert, find))
  );
}

function alertsOf(rule: Rule): readonly Alert[] {
  return rule.type === 'recording' ? [] : (rule.alerts ?? []);
}

/** The names of the groups that several files have. */
function sharedNamesOf(rows: readonly Row[]): ReadonlySet<string> {
  const files = new Map(rows.map(({ group }) => [group.name, group.file]));
  return new Set(
    rows.filter(({ group }) => files.get(group.name) !== group.file).map(({ group }) => group.name),
  );
}

function RuleRow({ group, rule, showsFile }: Row & { readonly showsFile: boolean }): JSX.Element {
  const [health, colour] = HEALTH[rule.health];
  const counts = (['firing', 'pending'] as const).flatMap((state) => {
    const count = alertsOf(rule).filter((alert) => alert.state === state).length;
    return count === 0 ? [] : [`${count} ${state}`];
  });
  const { evaluationTime = 0 } = rule;
  const forSeconds = rule.type === 'recording' ? 0 : rule.duration;
  const to = { ...withCarriedTime(EXPLORE), queries: [rule.query] };
  return (
    <tr>
      <th scope="row">
        {shownName(rule.name)}
        {rule.type === 'recording' && <span class="badge">recording</span>}
        <small class="muted detail" title={group.file}>
          {shownName(group.name)}
          {group.file !== undefined && showsFile && ` in ${shownName(group.file)}`}
        </small>
      </th>
      <td class={`status-text ${colour}`}>{health}</td>
      <td class="active">{counts.join(', ')}</td>
      <td class="cost">
        {rule.samplesRead !== undefined &&
          `${formatValue(rule.samplesRead, 'number')} sample${rule.samplesRead === 1 ? '' : 's'}`}
        {evaluationTime > 0 && (
          <small class="muted">
            {formatValue(evaluationTime, 'seconds')} every {formatAge((group.interval ?? 0) * 1_000)}
          </small>
        )}
      </td>
      <td class="muted detail">{forSeconds > 0 && formatAge(forSeconds * 1_000)}</td>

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
