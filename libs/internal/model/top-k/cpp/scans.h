// Searches in an array of values.
#pragma once
#include "platform.h"

inline bool HasNaN(const double* values, u32 count) {
  u64x2 found = {};
  u32 i = 0;
  for (; i + 1 < count; i += 2) {
    const f64x2 pair = Load<f64x2>(values + i);
    found |= (u64x2)(pair != pair);
  }
  return (found[0] | found[1]) != 0 || (i < count && IsNaN(values[i]));
}

inline bool AreFinite(const double* values, u32 count) {
  u64x2 found = {};
  u32 i = 0;
  for (; i + 1 < count; i += 2) {
    const f64x2 zeros = Load<f64x2>(values + i) * 0;
    found |= (u64x2)(zeros != zeros);
  }
  return (found[0] | found[1]) == 0 && (i == count || IsFinite(values[i]));
}

// Whether any value is lower than its predecessor.
inline bool HasFall(const double* values, u32 count) {
  u64x2 found = {};
  u32 i = 1;
  for (; i + 1 < count; i += 2) found |= (u64x2)(Load<f64x2>(values + i) < Load<f64x2>(values + i - 1));
  return (found[0] | found[1]) != 0 || (i < count && values[i] < values[i - 1]);
}

// The highest value for the sign 1, and the lowest for -1. The result is NaN only if all values are.
inline double Extreme(const double* values, u32 from, u32 to, double sign) {
  double best = values[from];
  for (u32 i = from + 1; i < to; i++)
    if (values[i] * sign > best * sign || IsNaN(best)) best = values[i];
  return best;
}
