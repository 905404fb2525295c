/**
 * The one query behind the fleet page's overview charts. It returns a measure per host, and has three steps,
 * each a multiple of the previous one:
 *
 * 1. At every evaluation step, the response has the worst host, so a short peak is not lost.
 * 2. At every sample step, it has all hosts. This step bounds the size of the response.
 * 3. At every step of the charts, `summariseOverview` computes a point of each line.
 */
import {
  measureExpr,
  type FleetOptions,
  type HostFilter,
  type MeasureMetrics,
} from '@ringwatch/host-measures';
import {
  HOUR,
  MINUTE,
  omitsDownAt,
  rateWindow,
  stepFor,
  subdivideStep,
  type RangeRequest,
  type Steps,
} from './steps.ts';

export interface OverviewScope {
  readonly measure: MeasureMetrics;
  /** `min` if low values are bad. */
  readonly worst: 'max' | 'min';
  readonly rangeSeconds: number;
  /** True for fixed times, and false for a range that follows live data. */
  readonly isFixed: boolean;
  /** The default is all hosts. */
  readonly hosts?: HostFilter | undefined;
  /** The number of selected hosts, and how many of them have only imported series. */
  readonly hostCount: number;
  readonly importedCount: number;
  /** True if every host of the fleet has an agent. */
  readonly isAgentOnly: boolean;
  /** The longest reporting interval of the selected agents. */
  readonly intervalSeconds: number;
  /** The PromQL labels that name a host's group. Empty if the page has no chart of groups. */
  readonly by: readonly string[];
}

export interface OverviewPlan extends Pick<OverviewScope, 'worst' | 'by'> {
  readonly evaluationStep: number;
  readonly sampleStep: number;
  readonly step: number;
  /** The expression with one series per host. */
  readonly values: string;
  /** The options for an expression that is evaluated only at `step`, as in Explore. */
  readonly stepOptions: FleetOptions;
}

/** A larger fleet gets a shorter default range, and its CPU utilization reads only the idle modes. */
export const LARGE_HOSTS = 300;
/** With longer steps, a rate of the last two samples would skip most of each step. */
export const INSTANT_STEP_MAX_SECONDS = 15;
/** The values in a response: about 5 MB of JSON. */
export const RESPONSE_POINTS_MAX = 150_000;
/** A chart keeps this many points, even if the response then exceeds {@link RESPONSE_POINTS_MAX}. */
const CHART_POINTS_MIN = 30;
/** Series times evaluation steps. The brokers' default memory limit is 128 bytes for each. */
const EVALUATED_POINTS_MAX = 2_000_000;
/** The brokers' default limit is 11,000 steps. */
const EVALUATION_STEPS_MAX = 10_500;
/** The formulas `rate` and `used` hold a series per device in memory. */
const DEVICES_PER_HOST = 8;
/** A usual scrape interval. Shorter steps would repeat values. */
const IMPORTED_STEP_SECONDS = 15;
/** A window of four such intervals holds two samples that are a minute apart. */
const INTERVAL_MIN_SECONDS = 30;
/** A host may have reported less often in the past. */
const PAST_WINDOW_SECONDS = 300;
/** The live query of a larger fleet needs the result cache. Its lines end within a window. */
const UNCACHED_HOSTS_MAX = 50;
/** A `k` above the number of hosts. */
const ALL_HOSTS = 1_000_000;

export function planOverview(scope: OverviewScope): OverviewPlan {
  const { measure, worst, by, rangeSeconds, hostCount, importedCount } = scope;
  const stepMin = importedCount * 2 > hostCount ? IMPORTED_STEP_SECONDS : 0;
  const usualStep = Math.max(stepMin, stepFor(rangeSeconds));
  const pointsPerHost = Math.max(CHART_POINTS_MIN, RESPONSE_POINTS_MAX / Math.max(1, hostCount));
  const step = Math.max(usualStep, stepFor(rangeSeconds, pointsPerHost));
  const evaluationStep = chooseEvaluationStep(scope, usualStep, step);
  const sampleStep = subdivideStep(step, rangeSeconds / pointsPerHost, evaluationStep);
  const omitsDown = omitsDownAt(evaluationStep) && (scope.isFixed || hostCount <= UNCACHED_HOSTS_MAX);
  const values = measureExpr(measure, { ...optionsAt(evaluationStep, scope), by, omitsDown });
  return { worst, by, evaluationStep, sampleStep, step, values, stepOptions: optionsAt(step, scope) };
}

/** Returns the request for the chart's points at `steps`. Each point covers the step that ends at it. */
export function overviewRequest(plan: OverviewPlan, { start, end }: Steps): RangeRequest {
  const { worst, evaluationStep, sampleStep, step, values } = plan;
  const times = { start: start - step + evaluationStep, end, step: evaluationStep };
  if (sampleStep === evaluationStep) return { query: values, ...times };
  // The steps of a compared period need not be multiples of the sample step.
  const k = `1 + ${ALL_HOSTS} * (time() % ${sampleStep} == bool ${start % sampleStep})`;
  return { query: `${worst === 'max' ? 'topk' : 'bottomk'}(${k}, ${values})`, ...times };
}

/**
 * Returns a minute, or an hour for charts whose step is that long. The brokers' limits can lengthen the
 * result up to `usualStep`, the step of other charts of this range.
 */
function chooseEvaluationStep(scope: OverviewScope, usualStep: number, step: number): number {
  const { formula } = scope.measure.agent;
  const series = scope.hostCount * (formula === 'rate' || formula === 'used' ? DEVICES_PER_HOST : 1);
  const stepsMax = Math.min(EVALUATION_STEPS_MAX, EVALUATED_POINTS_MAX / series);
  const affordable = Math.min(usualStep, Math.max(MINUTE, scope.rangeSeconds / stepsMax));
  return subdivideStep(step, affordable, step >= HOUR ? HOUR : 1);
}

function optionsAt(step: number, scope: OverviewScope): FleetOptions {
  const { hosts, isAgentOnly, intervalSeconds } = scope;
  const shared = { hosts, isAgentOnly, isLarge: scope.hostCount > LARGE_HOSTS };
  if (step <= INSTANT_STEP_MAX_SECONDS) {
    const window = rateWindow(scope.isFixed ? PAST_WINDOW_SECONDS : step, intervalSeconds);
    return { ...shared, window, isInstant: true };
  }
  const window = rateWindow(step, Math.max(INTERVAL_MIN_SECONDS, intervalSeconds));
  return { ...shared, window, peak: step >= MINUTE ? scope.worst : undefined };
}
