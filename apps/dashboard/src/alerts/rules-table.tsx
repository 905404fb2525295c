import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { formatAge, formatValue } from '../format/units.ts';
import { EXPLORE, formatRoute, navigate } from '../route.ts';
import { listDisabledRules } from '../rules/alert-rules-api.ts';
import { describeMeasureRule } from '../rules/describe-rule.ts';
import { withCarriedTime } from '../shell/carried-time.ts';
import { followLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';
import { WrappedName } from '../shell/wrapped-name.tsx';
import { mayChangeRules, ruleChanges } from './alert-state.ts';
import { EditRuleButton } from './rule-dialogs.tsx';
import { alertsOf, mergeRows, ownerOf, rowId, rowMatches, type RuleRow } from './rule-rows.ts';
import { getRules, type RuleListing } from './rules-api.ts';
import { usePages } from './use-pages.tsx';
import { useViewFlag } from '../shell/use-view-option.ts';

export interface RulesTableProps {
  /** The rules with alerts or errors. It is refreshed more often than the list of all rules. */
  readonly overview: RuleListing;
  readonly find: string;
}

const FIRST_RULES = 50;
const REFRESH_MS = 15_000;
const MANY_RULES = { count: 500, refreshMs: 60_000 };
const HEALTH = {
  ok: ['ok', 'status-online'],
  err: ['error', 'status-offline'],
  disabled: ['disabled', 'status-late'],
  unknown: ['unknown', 'status-unknown'],
} as const;

/** The rules that match the filter or have a matching alert. Rules with an error come first. */
export function RulesTable({ overview, find }: RulesTableProps): JSX.Element {
  const [isByCost, setByCost] = useViewFlag('costliest');
  const [refreshMs, setRefreshMs] = useState(REFRESH_MS);
  const { value: mayChange } = mayChangeRules;
  const polled = usePolled(String(ruleChanges.value), getRules, refreshMs);
  // Only config-sync knows the disabled rules, and it lists them to those who may change them.
  const disabled = usePolled(
    `${mayChange} ${ruleChanges.value}`,
    async (signal) => (mayChange ? listDisabledRules(signal) : []),
    refreshMs,
  );
  const all = useMemo(
    () => mergeRows(overview.groups, disabled.value ?? [], polled.value?.groups ?? []),
    [polled.value, disabled.value, overview],
  );
  const hasMany = all.length > MANY_RULES.count;
  useEffect(() => setRefreshMs(hasMany ? MANY_RULES.refreshMs : REFRESH_MS), [hasMany]);
  const rank = ({ rule }: RuleRow): number =>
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
      {disabled.problem && <p class="muted">Disabled rules are not listed: {disabled.problem.detail}</p>}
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
                {mayChange && (
                  <th scope="col">
                    <span class="visually-hidden">Actions</span>
                  </th>
                )}
              </tr>
            </thead>
            <tbody>
              {shown.map((row) => (
                <TableRow key={rowId(row)} row={row} />
              ))}
            </tbody>
          </table>
        </div>
      )}
      {more}
    </>
  );
}

function TableRow({ row }: { readonly row: RuleRow }): JSX.Element {
  const { group, rule, isDisabled } = row;
  const file = ownerOf(row);
  const [health, colour] = HEALTH[isDisabled ? 'disabled' : rule.health];
  const counts = (['firing', 'pending'] as const).flatMap((state) => {
    const count = alertsOf(rule).filter((alert) => alert.state === state).length;
    return count === 0 ? [] : [`${count} ${state}`];
  });
  const { evaluationTime = 0 } = rule;
  const forSeconds = rule.type === 'recording' ? 0 : rule.duration;
  const description = useMemo(() => describeMeasureRule(rule.query), [rule.query]);
  const to = { ...withCarriedTime(EXPLORE), queries: [rule.query] };
  return (
    <tr>
      <th scope="row">
        <WrappedName name={rule.name} />
        {rule.type === 'recording' && <span class="badge">recording</span>}
        <small class={file === undefined ? 'muted detail' : 'muted'}>
          {shownName(group.name)}
          {file !== undefined && (
            <>
              {' '}
              in <WrappedName name={file} />
            </>
          )}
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
            {description ?? <code>{rule.query}</code>}
          </a>
        )}
        {rule.lastError && <p class="rule-error">{rule.lastError}</p>}
      </td>
      {mayChangeRules.value && (
        <td class="actions">
          <EditRuleButton rule={rule} text="Edit" />
        </td>
      )}
    </tr>
  );
}
