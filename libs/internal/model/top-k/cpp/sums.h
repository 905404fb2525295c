// Compensated (Kahan-Neumaier) summation.
#pragma once
#include "platform.h"

// Scaling by 2^-64 is exact, and keeps any sum of finite values finite.
constexpr double kOverflowScale = 0x1p-64;

// The rounding error of `total = sum + value`.
inline double RoundingError(double sum, double value, double total) {
  if (!IsFinite(total)) return 0;
  return Abs(sum) >= Abs(value) ? sum - total + value : value - total + sum;
}

inline double SumOf(const double* values, u32 from, u32 to, double scale) {
  double sum = 0, error = 0;
  for (u32 i = from; i < to; i++) {
    const double value = values[i] * scale;
    const double total = sum + value;
    error += RoundingError(sum, value, total);
    sum = total;
  }
  return sum + error;
}

inline double MeanOf(const double* values, u32 from, u32 to, double count) {
  const double sum = SumOf(values, from, to, 1);
  return IsFinite(sum) ? sum / count : SumOf(values, from, to, kOverflowScale) / count / kOverflowScale;
}
