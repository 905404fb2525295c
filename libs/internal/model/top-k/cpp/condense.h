// Reduces a series to the few samples that give a range function the same results.
//
// The caller splits the rows into pieces that no range cuts. Each piece keeps its first and its last row.
#pragma once
#include "part.h"
#include "scans.h"
#include "sums.h"

namespace condense {

// Keep these in the order of CONDENSATIONS in src/operations.ts.
enum Mode : u32 {
  kEdges,
  kFalls,    // Also keeps the rows before and after each fall.
  kLastTwo,  // Also keeps the row before the last.
  kSum,      // The first row has the sum of the piece, and the last row its rounding error.
  kMin,      // Both rows have the extreme of the piece.
  kMax
};

struct Unscaled {
  double operator()(double value) const { return value; }
};

class Condenser {
 public:
  // `ends` has the row after each piece. `rows` and `values` receive at most one entry per row.
  Condenser(Mode mode, const u32* ends, u32* rows, double* values)
      : mode_(mode), end_(ends), rows_(rows), values_(values) {}

  // The number of kept rows, or -1 if a sum has no exact pair of doubles.
  i32 Count() const { return has_overflow_ ? -1 : static_cast<i32>(count_); }

  // Adds rows that have one value. Its cost does not depend on their number.
  void AddRun(double value, u32 count) {
    while (count > 0) {
      const u32 size = Min(count, *end_ - row_);
      Enter(value);
      if (mode_ == kSum) AddProduct(value, size);
      Leave(size > 1 ? value : last_, value, size);
      count -= size;
    }
  }

  // Adds the values `scaling(numbers[i])`, which are finite. The scaling must be strictly increasing, so
  // that only sums need it for every row.
  template <typename Scaling>
  void AddNumbers(const double* numbers, u32 count, const Scaling& scaling) {
    while (count > 0) {
      const u32 size = Min(count, *end_ - row_);
      Enter(scaling(numbers[0]));
      if (mode_ == kFalls) KeepFalls(numbers, size, scaling);
      else if (mode_ == kSum)
        for (u32 i = 0; i < size; i++) AddTerm(scaling(numbers[i]));
      else if (mode_ >= kMin) AddExtreme(scaling(Extreme(numbers, 0, size, Sign())));
      const bool needs_previous = mode_ == kLastTwo && size > 1;
      Leave(needs_previous ? scaling(numbers[size - 2]) : last_, scaling(numbers[size - 1]), size);
      numbers += size;
      count -= size;
    }
  }

 private:
  double Sign() const { return mode_ == kMax ? 1 : -1; }

  void Keep(u32 row, double value) {
    if (count_ > 0 && rows_[count_ - 1] == row) return;
    rows_[count_] = row;
    values_[count_++] = value;
  }

  // Begins some rows of one piece.
  void Enter(double value) {
    if (row_ == start_) {
      Keep(row_, value);
      total_ = mode_ == kSum ? 0 : value;
      error_ = 0;
    } else if (mode_ == kFalls && value < last_) {
      Keep(row_ - 1, last_);
      Keep(row_, value);
    } else if (mode_ >= kMin) {
      AddExtreme(value);
    }
  }

  // Ends `size` rows of one piece, and the piece after its last row.
  void Leave(double previous, double last, u32 size) {
    last_ = last;
    row_ += size;
    if (row_ < *end_) return;
    if (mode_ == kLastTwo && row_ - start_ > 2) Keep(row_ - 2, previous);
    if (mode_ >= kSum) values_[count_ - 1] = total_;
    Keep(row_ - 1, mode_ < kSum ? last : mode_ == kSum ? error_ : total_);
    has_overflow_ |= mode_ == kSum && !IsFinite(total_);
    start_ = *end_++;
  }

  template <typename Scaling>
  void KeepFalls(const double* numbers, u32 size, const Scaling& scaling) {
    if (!HasFall(numbers, size)) return;
    for (u32 i = 1; i < size; i++) {
      if (numbers[i] >= numbers[i - 1]) continue;
      Keep(row_ + i - 1, scaling(numbers[i - 1]));
      Keep(row_ + i, scaling(numbers[i]));
    }
  }

  void AddExtreme(double value) {
    if (value * Sign() > total_ * Sign()) total_ = value;
  }

  void AddTerm(double value) {
    const double total = total_ + value;
    error_ += RoundingError(total_, value, total);
    total_ = total;
  }

  // Both halves of the value have exact products with any count of rows.
  void AddProduct(double value, u32 count) {
    const u64 high_bits = Load<u64>(&value) & ~0x3ffffffull;
    const double high = Load<double>(&high_bits);
    AddTerm(high * count);
    AddTerm((value - high) * count);
  }

  const Mode mode_;
  // The current piece has the rows from `start_` to `*end_ - 1`, and `row_` is the next row.
  const u32* end_;
  u32 start_ = 0, row_ = 0;
  u32* const rows_;
  double* const values_;
  u32 count_ = 0;
  double last_ = 0, total_ = 0, error_ = 0;
  bool has_overflow_ = false;
};

// Adds the only column of a chunk. Returns false if a value is absent or not finite.
inline bool AddColumn(Reader& from, const part::Slice& slice, Condenser& condenser) {
  static double numbers[part::kChunkRowsMax];
  const u32 head = from.Byte();
  const u32 size = slice.to - slice.from;
  if ((head & column::kHasGaps) != 0) return false;
  if ((head & 3) == column::kOther) {
    column::Read(from, head, numbers, slice.rows);
    if (!AreFinite(numbers, slice.rows)) return false;
    condenser.AddNumbers(numbers + slice.from, size, Unscaled{});
    return true;
  }
  const auto scaling = column::Scaling::Read(from, head);
  if ((head & 3) == column::kSteps) {
    column::ReadSteps(from, slice.rows, [&](double integer, u32 row, u32 end) {
      const u32 first = Max(row, slice.from), last = Min(end, slice.to);
      if (first < last) condenser.AddRun(scaling(integer), last - first);
    });
  } else if (scaling.factor == 0) {
    condenser.AddRun(scaling(0.0), size);
  } else if ((head & 3) == column::kCoded) {
    column::ReadCoded(from, numbers, slice.rows);
    condenser.AddNumbers(numbers + slice.from, size, scaling);
  } else {
    for (u32 i = 0; i < size; i++) numbers[i] = scaling(static_cast<double>(slice.from + i));
    condenser.AddNumbers(numbers, size, Unscaled{});
  }
  return true;
}

// Adds the rows of the slices. Returns false if the part is corrupt, or has such a value or a marker.
inline bool AddChunks(part::Chunks chunks, const part::Slice* slices, u32 count, Condenser& condenser) {
  for (const part::Slice* slice = slices; slice < slices + count; slice++) {
    const u32 mask = chunks.Open(slice->chunk);
    if (mask == 0) condenser.AddRun(0, slice->to - slice->from);
    else if (mask != 1 || !AddColumn(chunks.from, *slice, condenser)) return false;
    if (chunks.from.failed) return false;
  }
  return true;
}

}  // namespace condense
