// PromQL's range functions over one series. The results equal those of @ringwatch/promql bit for bit.
#pragma once
#include "scans.h"
#include "sums.h"

namespace window {

constexpr u32 kStepsMax = 16384;

// Keep these in the order of RANGE_FUNCTIONS in src/operations.ts.
enum Function : u32 {
  kRate,
  kIncrease,
  kDelta,
  kInstantRate,
  kInstantDelta,
  kAverage,
  kSum,
  kMin,
  kMax,
  kCount,
  kPresent,
  kFirst,
  kLast
};

// Step i covers (t - range_ms, t] for t = start_ms + i * step_ms.
struct Spec {
  Function function;
  u32 steps;
  double start_ms, step_ms, range_ms;

  double PerSeconds() const { return function == kRate ? range_ms / 1000 : 1; }
};

// The part of a step that depends only on the timestamps, so that the columns of a table share it.
struct Step {
  u32 from, to;
  // The number of original samples.
  double samples;
  // For extrapolation: the seconds between the first and the last sample, before and after them, and the
  // factor for the change if the counter's zero does not limit it.
  double sampled, before, after, factor;
};

struct Series {
  const double* times;
  const double* values;
  u32 count;
  // Null, or for each sample of a condensed series: the number of original samples up to it.
  const double* counts;
};

inline void Plan(const Spec& spec, const Series& series, Step* steps) {
  const double* const times = series.times;
  u32 from = 0, to = 0;
  for (u32 i = 0; i < spec.steps; i++) {
    const double end_ms = spec.start_ms + i * spec.step_ms;
    while (to < series.count && times[to] <= end_ms) to++;
    while (from < to && times[from] <= end_ms - spec.range_ms) from++;
    Step& step = steps[i];
    step.from = from;
    step.to = to;
    step.samples = to - from;
    if (series.counts != nullptr && from < to)
      step.samples = series.counts[to - 1] - (from == 0 ? 0 : series.counts[from - 1]);
    if (spec.function > kDelta || to - from < 2) continue;
    step.sampled = (times[to - 1] - times[from]) / 1000;
    const double interval = step.sampled / (step.samples - 1);
    step.before = (times[from] - (end_ms - spec.range_ms)) / 1000;
    step.after = (end_ms - times[to - 1]) / 1000;
    if (step.before >= interval * 1.1) step.before = interval / 2;
    if (step.after >= interval * 1.1) step.after = interval / 2;
    step.factor = (step.sampled + step.before + step.after) / step.sampled / spec.PerSeconds();
  }
}

inline double Extrapolate(const Spec& spec, const Step& step, const double* values, bool has_reset) {
  const double first = values[step.from];
  double change = values[step.to - 1] - first;
  if (has_reset)
    for (u32 i = step.from + 1; i < step.to; i++)
      if (values[i] < values[i - 1]) change += values[i - 1];
  // A counter is not extrapolated to below zero. Most are too far from zero, which needs no division to see.
  const bool is_far = first >= change && step.sampled >= step.before;
  if (!is_far && spec.function != kDelta && change > 0 && first >= 0) {
    const double to_zero = step.sampled * (first / change);
    if (to_zero < step.before)
      return change * ((step.sampled + to_zero + step.after) / step.sampled / spec.PerSeconds());
  }
  return change * step.factor;
}

inline double Reduce(Function function, const Series& series, const Step& step) {
  const double* const values = series.values;
  const u32 from = step.from, to = step.to;
  const double last = values[to - 1];
  switch (function) {
    case kInstantRate:
      return (last < values[to - 2] ? last : last - values[to - 2]) /
             ((series.times[to - 1] - series.times[to - 2]) / 1000);
    case kInstantDelta: return last - values[to - 2];
    case kAverage: return MeanOf(values, from, to, step.samples);
    case kSum: return SumOf(values, from, to, 1);
    case kMin: return Extreme(values, from, to, -1);
    case kMax: return Extreme(values, from, to, 1);
    case kCount: return step.samples;
    case kPresent: return 1;
    case kFirst: return values[from];
    default: return last;
  }
}

// Computes the steps from `first` on, until it has visited about `budget` samples. Returns the next step.
inline u32 Apply(const Spec spec, const Series& series, const Step* steps, u32 first, u32 budget,
                 double* results, u8* present) {
  const bool has_reset = spec.function <= kIncrease && HasFall(series.values, series.count);
  const bool visits_samples = has_reset || (spec.function >= kAverage && spec.function <= kMax);
  const u32 samples_min = spec.function <= kInstantDelta ? 2 : 1;
  u32 i = first;
  for (u32 work = 0; i < spec.steps && work < budget; i++) {
    const Step& step = steps[i];
    present[i] = step.to - step.from >= samples_min;
    if (!present[i]) results[i] = 0;
    else if (spec.function <= kDelta) results[i] = Extrapolate(spec, step, series.values, has_reset);
    else results[i] = Reduce(spec.function, series, step);
    if (visits_samples) work += step.to - step.from;
  }
  return i;
}

}  // namespace window
