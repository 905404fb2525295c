// PromQL's range functions over one series. The results equal those of @ringwatch/promql bit for bit.
#pragma once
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
  // For extrapolation: the seconds between the first and the last sample, before and after them, and the
  // factor for the change if the counter's zero does not limit it.
  double sampled, before, after, factor;
};

struct Series {
  const double* times;
  const double* values;
  u32 count;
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
    if (spec.function > kDelta || to - from < 2) continue;
    step.sampled = (times[to - 1] - times[from]) / 1000;
    const double interval = step.sampled / (to - from - 1);
    step.before = (times[from] - (end_ms - spec.range_ms)) / 1000;
    step.after = (end_ms - times[to - 1]) / 1000;
    if (step.before >= interval * 1.1) step.before = interval / 2;
    if (step.after >= interval * 1.1) step.after = interval / 2;
    step.factor = (step.sampled + step.before + step.after) / step.sampled / spec.PerSeconds();
  }
}

inline bool HasAbsent(const Series& series) {
  u64x2 found = {};
  u32 i = 0;
  for (; i + 1 < series.count; i += 2) {
    const f64x2 pair = Load<f64x2>(series.values + i);
    found |= (u64x2)(pair != pair);
  }
  return (found[0] | found[1]) != 0 || (i < series.count && IsNaN(series.values[i]));
}

inline bool HasReset(const Series& series) {
  const double* const values = series.values;
  u64x2 found = {};
  u32 i = 1;
  for (; i + 1 < series.count; i += 2)
    found |= (u64x2)(Load<f64x2>(values + i) < Load<f64x2>(values + i - 1));
  return (found[0] | found[1]) != 0 || (i < series.count && values[i] < values[i - 1]);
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

// The highest value for the sign 1, and the lowest for -1. The result is NaN only if all values are.
inline double Extreme(const double* values, u32 from, u32 to, double sign) {
  double best = values[from];
  for (u32 i = from + 1; i < to; i++)
    if (values[i] * sign > best * sign || IsNaN(best)) best = values[i];
  return best;
}

inline double Reduce(Function function, const Series& series, u32 from, u32 to) {
  const double* const values = series.values;
  const double last = values[to - 1];
  switch (function) {
    case kInstantRate:
      return (last < values[to - 2] ? last : last - values[to - 2]) /
             ((series.times[to - 1] - series.times[to - 2]) / 1000);
    case kInstantDelta: return last - values[to - 2];
    case kAverage: return MeanOf(values, from, to);
    case kSum: return SumOf(values, from, to, 1);
    case kMin: return Extreme(values, from, to, -1);
    case kMax: return Extreme(values, from, to, 1);
    case kCount: return to - from;
    case kPresent: return 1;
    case kFirst: return values[from];
    default: return last;
  }
}

// Computes the steps from `first` on, until it has visited about `budget` samples. Returns the next step.
inline u32 Apply(const Spec spec, const Series& series, const Step* steps, u32 first, u32 budget,
                 double* results, u8* present) {
  const bool has_reset = spec.function <= kIncrease && HasReset(series);
  const bool visits_samples = has_reset || (spec.function >= kAverage && spec.function <= kMax);
  const u32 samples_min = spec.function <= kInstantDelta ? 2 : 1;
  u32 i = first;
  for (u32 work = 0; i < spec.steps && work < budget; i++) {
    const Step& step = steps[i];
    present[i] = step.to - step.from >= samples_min;
    if (!present[i]) results[i] = 0;
    else if (spec.function <= kDelta) results[i] = Extrapolate(spec, step, series.values, has_reset);
    else results[i] = Reduce(spec.function, series, step.from, step.to);
    if (visits_samples) work += step.to - step.from;
  }
  return i;
}

}  // namespace window
