/** `histogram_quantile` and `histogram_fraction` of one classic or native histogram, with their infos. */
import type { Evaluation } from '../engine/evaluation.ts';
import { estimateFraction, estimateQuantile, hasNanObservations } from '../histogram/estimates.ts';
import type { Expression } from '../syntax/ast.ts';
import { bucketFraction, bucketQuantile, repairCounts } from './buckets.ts';
import { forMetric, type Estimator } from './histograms.ts';

const MONOTONICITY_HELP =
  'https://prometheus.io/docs/prometheus/latest/querying/functions/#histogram_quantile';

export function quantileEstimator(
  evaluation: Evaluation,
  { position }: Expression,
  scalars: readonly Float64Array[],
): Estimator {
  const [quantiles] = scalars as [Float64Array];
  return {
    classic(buckets, step, labels) {
      const q = quantiles[step] as number;
      if (q >= 0 && q <= 1 && buckets.bounds.at(-1) === Infinity && repairCounts(buckets)) {
        const message = 'input to histogram_quantile needed to be fixed for monotonicity';
        evaluation.annotate('info', `${message} (see ${MONOTONICITY_HELP})${forMetric(labels)}`, position);
      }
      return bucketQuantile(q, buckets);
    },
    native(histogram, step, labels) {
      const q = quantiles[step] as number;
      const value = estimateQuantile(q, histogram);
      if (q >= 0 && q <= 1 && hasNanObservations(histogram)) {
        const effect = Number.isNaN(value) ? 'NaN' : 'skewed higher';
        const message = `input to histogram_quantile has NaN observations, result is ${effect}`;
        evaluation.annotate('info', message + forMetric(labels), position);
      }
      return value;
    },
  };
}

export function fractionEstimator(
  evaluation: Evaluation,
  { position }: Expression,
  scalars: readonly Float64Array[],
): Estimator {
  const [lowers, uppers] = scalars as [Float64Array, Float64Array];
  return {
    classic: (buckets, step) => bucketFraction(lowers[step] as number, uppers[step] as number, buckets),
    native(histogram, step, labels) {
      const lower = lowers[step] as number;
      const upper = uppers[step] as number;
      if (lower < upper && hasNanObservations(histogram)) {
        const message =
          'input to histogram_fraction has NaN observations, which are excluded from all fractions';
        evaluation.annotate('info', message + forMetric(labels), position);
      }
      return estimateFraction(lower, upper, histogram);
    },
  };
}
