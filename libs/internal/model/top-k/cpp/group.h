// Adds the steps of one series to the running totals of its group.
#pragma once
#include "sums.h"

namespace group {

// Keep these in the order of GROUP_FUNCTIONS in src/operations.ts.
enum Function : u32 { kSum, kAverage, kMin, kMax, kCount };

// The layout of Totals in src/totals.ts: three columns of doubles, then one of bytes.
struct Totals {
  double *counts, *values, *errors;
  // For an average: 1 where the sum has overflowed, and is scaled down since.
  u8* is_scaled;

  Totals(double* cells, u32 steps)
      : counts(cells),
        values(cells + steps),
        errors(cells + 2 * steps),
        is_scaled(reinterpret_cast<u8*>(cells + 3 * steps)) {}
};

inline void AddSum(const Totals& totals, u32 step, double value, bool scales_down) {
  double sum = totals.values[step];
  if (scales_down && totals.is_scaled[step] == 0 && Abs(sum + value) == __builtin_inf()) {
    totals.is_scaled[step] = 1;
    sum *= kOverflowScale;
    totals.errors[step] *= kOverflowScale;
  }
  if (totals.is_scaled[step] == 1) value *= kOverflowScale;
  totals.values[step] = sum + value;
  totals.errors[step] += RoundingError(sum, value, sum + value);
}

// Hot path: adds two steps at once, without a data-dependent branch. Knuth's two-sum gives the same error as
// RoundingError. Returns false, and changes nothing, if a sum is scaled or not finite.
inline bool AddSumPair(const Totals& totals, u32 step, const double* values) {
  const f64x2 sum = Load<f64x2>(totals.values + step), value = Load<f64x2>(values + step);
  const f64x2 total = sum + value, added = total - sum;
  const f64x2 error = (sum - (total - added)) + (value - added);
  if (!IsFinite(error[0] + error[1]) || (totals.is_scaled[step] | totals.is_scaled[step + 1]) != 0)
    return false;
  Store(totals.values + step, total);
  Store(totals.errors + step, Load<f64x2>(totals.errors + step) + error);
  Store(totals.counts + step, Load<f64x2>(totals.counts + step) + 1);
  return true;
}

inline void Add(Function function, const Totals& totals, const double* values, const u8* present, u32 from,
                u32 to) {
  const double sign = function == kMin ? -1 : 1;
  for (u32 step = from; step < to; step++) {
    if (!present[step]) continue;
    if (function <= kAverage) {
      if (step + 1 < to && present[step + 1] && AddSumPair(totals, step, values)) {
        step++;
        continue;
      }
      AddSum(totals, step, values[step], function == kAverage);
    } else if (function != kCount) {
      const double known = totals.values[step];
      if (totals.counts[step] == 0 || values[step] * sign > known * sign || IsNaN(known))
        totals.values[step] = values[step];
    }
    totals.counts[step]++;
  }
}

}  // namespace group
