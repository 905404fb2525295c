// Decodes one column of a chunk (docs/internals/formats/chunk.md).
#pragma once
#include "rice.h"

namespace column {

enum Form : u32 { kLine, kSteps, kCoded, kOther };
enum Other : u32 { kAbsent, kSame, kXor, kRaw };
enum Predictor : u32 { kLast, kLevel, kSlope, kChange, kAverage };
constexpr u32 kHasFactor = 0x40;
constexpr u32 kHasGaps = 0x80;
constexpr double kPowersOfTen[16] = {1e0, 1e1, 1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
                                     1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};

inline bool IsCopy(u32 head) { return (head & 3) == kOther && ((head >> 2) & 0xf) == kSame; }

inline void ReadXor(Reader& from, double* values, u32 count) {
  BitReader bits{from, from.at * 8};
  u64 value = 0;
  u32 leading = 0, length = 1;
  for (u32 i = 0; i < count && !from.failed; i++) {
    if (bits.Take(1) == 1) {
      if (bits.Take(1) == 1) {
        leading = bits.Take(5);
        length = Min(bits.Take(6) + 1, 64 - leading);
      }
      const u32 end = leading + length;
      value ^= bits.TakeLong(Min(end, 32u) - leading) << (64 - Min(end, 32u));
      if (end > 32) value ^= bits.TakeLong(end - 32) << (64 - end);
    }
    Store(values + i, value);
  }
  bits.Finish();
}

inline void ReadFloats(Reader& from, u32 kind, double* values, u32 count) {
  if (kind == kAbsent) return Fill(values, 0, count, kNaN);
  if (kind == kXor) return ReadXor(from, values, count);
  if (kind != kRaw || count * 8 > from.length - from.at) {
    from.failed = true;
    return;
  }
  for (u32 i = 0; i < count; i++) values[i] = Load<double>(from.bytes + from.at + i * 8);
  from.at += count * 8;
}

// Calls `visit(integer, from, to)` for each run of equal integers.
template <typename Visit>
inline void ReadSteps(Reader& from, u32 count, Visit visit) {
  double integer = 0;
  u32 row = 0;
  for (double rows = from.Varint(); rows != 0; rows = from.Varint()) {
    const u32 end = static_cast<u32>(Min<double>(row + rows, count));
    visit(integer, row, end);
    row = end;
    integer += from.Signed();
  }
  visit(integer, row, count);
}

// Turns residuals into integers.
inline void Restore(double* numbers, u32 count, u32 predictor, double start) {
  double integer = 0;
  if (predictor == kLevel) {
    for (u32 i = 1; i < count; i++) numbers[i] += start;
  } else if (predictor == kChange) {
    for (u32 i = 1; i < count; i++) numbers[i] = integer += start += numbers[i];
  } else if (predictor == kAverage) {
    double average = start * 4;
    for (u32 i = 1; i < count; i++) {
      const double residual = numbers[i];
      numbers[i] = integer += __builtin_floor(average / 4) + residual;
      average += residual;
    }
  } else {
    for (u32 i = 1; i < count; i++) numbers[i] = integer += start + numbers[i];
  }
}

inline void ReadCoded(Reader& from, double* integers, u32 count) {
  const u32 head = from.Byte();
  const u32 predictor = head >> 5;
  RiceDecoder::Read(from, head, integers, count);
  if (predictor > kAverage) from.failed = true;
  if (from.failed) return;
  Restore(integers, count, predictor, predictor == kLast ? 0 : from.Signed());
  integers[0] = 0;
}

// Turns the integers of a column into its values. A factor of 0 means that the column is constant.
struct Scaling {
  double first, factor, scale;

  static Scaling Read(Reader& from, u32 head) {
    const double first = from.Signed();
    const double scale = kPowersOfTen[(head >> 2) & 0xf];
    if ((head & 3) == kLine) return {first, (head & kHasFactor) != 0 ? from.Signed() : 0, scale};
    return {first, (head & kHasFactor) != 0 ? from.Varint() : 1, scale};
  }

  template <typename T>
  T operator()(T integer) const {
    return (first + integer * factor) / scale;
  }
};

inline void ReadIntegers(Reader& from, u32 head, double* values, u32 count) {
  const Scaling scaling = Scaling::Read(from, head);
  if ((head & 3) == kSteps)
    return ReadSteps(from, count,
                     [&](double integer, u32 row, u32 end) { Fill(values, row, end, scaling(integer)); });
  if ((head & 3) == kCoded) ReadCoded(from, values, count);
  else if (scaling.factor == 0) return Fill(values, 0, count, scaling(0.0));
  else
    for (u32 i = 0; i < count; i++) values[i] = static_cast<i32>(i);
  u32 i = 0;
  for (; i + 1 < count; i += 2) Store(values + i, scaling(Load<f64x2>(values + i)));
  if (i < count) values[i] = scaling(values[i]);
}

// Decodes `rows` values of a column that is not a copy, and moves past it. Absent values are NaN, and `rows` is
// at least 1.
inline void Read(Reader& from, u32 head, double* values, u32 rows) {
  const u8* const bitmap = from.bytes + from.at;
  u32 count = rows;
  if ((head & kHasGaps) != 0) {
    count = 0;
    for (u32 row = 0; row < rows; row += 8) count += __builtin_popcount(from.Byte());
    if (count > rows) from.failed = true;
  }
  if (from.failed) return;
  if ((head & 3) == kOther) ReadFloats(from, (head >> 2) & 0xf, values, count);
  else ReadIntegers(from, head, values, count);
  if ((head & kHasGaps) == 0) return;
  for (u32 row = rows; row-- > 0;)
    values[row] = ((bitmap[row >> 3] >> (row & 7)) & 1) != 0 && count > 0 ? values[--count] : kNaN;
}

}  // namespace column
