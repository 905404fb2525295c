/** Converts the queries of a panel, and their resolution and time range. */
import { defaultQueryId } from '../data/query-frames.ts';
import type { Panel, PanelQuery } from '../schema.ts';
import { referencesOf, undefinedVariable } from '../variables/interpolate.ts';
import { secondsOf } from '../variables/macros.ts';
import type { Context } from './context.ts';
import { flag, text, Unsupported } from './json.ts';
import type { Option } from './option.ts';
import { readTemplate, reportUnknownFormat } from './references.ts';

/** Exporters attach exemplars only to counters and histograms. */
const MAY_HAVE_EXEMPLARS = /_(total|count|bucket)\b|\b(i?rate|increase|histogram_\w+)\s*\(/;

/** @throws {Unsupported} */
export function convertQueries(given: Option, type: Panel['type'], context: Context): Partial<Panel> {
  if (context.adHocFilter !== undefined)
    throw new Unsupported(`the ad hoc filters of $${context.adHocFilter} are not supported`);
  const owner = findOwner(given, context);
  const targets = selectTargets(owner, context);
  const panelStep = readMinStep(owner.at('interval'), context);
  const steps = targets.map((target) => readMinStep(target.at('interval'), context) ?? panelStep);
  const factors = targets.map((target) => target.at('intervalFactor').integer(0, 10) || 1);
  const queries = targets.map((target, index) => convertQuery(target, index, type, context));
  const usesStep = queries.map(({ instant, expr }) => !instant || /__(rate_)?interval/.test(expr));
  const minStep = steps.find(Boolean);
  const stepFactor = factors[usesStep.indexOf(true)] ?? 1;
  for (const [index, target] of targets.entries()) {
    if (usesStep[index] && (steps[index] !== minStep || factors[index] !== stepFactor))
      target.at('expr').report('the queries have different steps, and now share one');
  }
  return {
    queries,
    minStep,
    stepFactor: stepFactor > 1 ? stepFactor : undefined,
    points: given.at('maxDataPoints').integer(1, 2_000),
    range: given.at('timeFrom').text()?.replace(/^now-/, ''),
    shift: given.at('timeShift').text(),
  };
}

/** The data source "Dashboard" reuses the results of another panel. */
function findOwner(given: Option, { panelsById }: Context): Option {
  const first = given.at('targets.0');
  const reused = first.at('panelId').isSet ? panelsById.get(first.at('panelId').value) : undefined;
  if (reused === undefined) return given;
  if (first.at('withTransforms').value && reused.at('transformations').isSet)
    throw new Unsupported('reusing the transformed data of another panel is not supported');
  given.deactivate('targets.0', 'interval');
  return reused;
}

function selectTargets(owner: Option, context: Context): Option[] {
  const targets: Option[] = [];
  for (const target of owner.at('targets').items()) {
    const isHidden = target.at('hide').flag();
    const foreign = context.foreignSource(target.at('datasource').value ?? owner.at('datasource').value);
    if (foreign !== undefined && !isHidden)
      throw new Unsupported(`the data source "${foreign}" is not supported`);
    const expr = target.at('expr').value;
    if (!isHidden && text(expr)?.trim()) targets.push(target);
    else if (isHidden || typeof expr === 'string') target.deactivate();
    else target.deactivate('refId');
  }
  if (targets.length === 0) throw new Unsupported('the panel has no PromQL query');
  return targets;
}

function readMinStep(option: Option, { variables }: Context): string | undefined {
  const step = option.read((value) => {
    const given = text(value)?.trim().replace(/^>/, '').replace(/^\d+$/, '$&s');
    const [name = ''] = referencesOf(given ?? '');
    if (name === '__interval') return null;
    return secondsOf(given) || (variables.has(name) && !name.startsWith('__')) ? given : undefined;
  });
  return step ?? undefined;
}

function convertQuery(target: Option, index: number, type: Panel['type'], context: Context): PanelQuery {
  const expr = target.at('expr').text()?.trim() ?? '';
  checkReferences(expr, context.variables);
  reportUnknownFormat(target.at('expr'), expr);
  const id = target.at('refId').text();
  const legend = readTemplate(target.at('legendFormat'), context);
  const hasRange = target.at('range').flag();
  const instant = flag(target.at('instant').flag() && (!hasRange || type === 'table'));
  if (!target.at('instant').value || type === 'table') target.deactivate('range');
  const exemplar = target.at('exemplar');
  // Grafana draws exemplars only in these panels.
  const isChart = !instant && (type === 'timeseries' || type === 'heatmap');
  if (!isChart || !MAY_HAVE_EXEMPLARS.test(expr)) exemplar.deactivate();
  else if (exemplar.value) exemplar.report('exemplars are left out');
  return {
    id: id === defaultQueryId(index) ? undefined : id,
    expr,
    legend: legend === '__auto' ? undefined : legend,
    instant,
    format: target.at('format').choice({ table: 'table', heatmap: 'buckets', time_series: null }),
  };
}

function checkReferences(expr: string, variables: ReadonlySet<string>): void {
  if (/\$\{__(from|to):|\$\{\w+\./.test(expr))
    throw new Unsupported('date formats and properties of variables are not supported');
  const unknown = undefinedVariable(expr, variables);
  if (unknown !== undefined)
    throw new Unsupported(`the variable $${unknown} is not defined, or was not converted`);
}
