// The functions that the WebAssembly module exports; src/kernel.ts declares them.
//
// A table is a column of timestamps and `columns` columns of values, each `stride` doubles long.
#include "chunk.h"
#include "condense.h"
#include "decimal.h"
#include "group.h"
#include "heap.h"
#include "window.h"

namespace {

window::Spec spec;
// The plan for the table's timestamps, and the plan for a column that lacks some of them.
window::Step table_plan[window::kStepsMax], column_plan[window::kStepsMax];
bool has_table_plan;
double step_values[window::kStepsMax];
u8 step_present[window::kStepsMax];
double totals[3 * window::kStepsMax + window::kStepsMax / 8];

void MoveToFront(double* values, u32 from, u32 to) {
  if (from > 0)
    for (u32 i = from; i < to; i++) values[i - from] = values[i];
}

// Copies the present samples to `scratch`, which holds twice the series' count.
window::Series WithoutAbsent(const window::Series& series, double* scratch) {
  double* const values = scratch + series.count;
  u32 count = 0;
  for (u32 i = 0; i < series.count; i++) {
    scratch[count] = series.times[i];
    values[count] = series.values[i];
    count += !IsNaN(series.values[i]);
  }
  return {scratch, values, count, nullptr};
}

}  // namespace

EXPORT double* valuesAddress() { return step_values; }
EXPORT u8* presentAddress() { return step_present; }
EXPORT double* totalsAddress() { return totals; }

// Checks a chunk, and appends its unexpired rows with start <= timestamp < end at `row`. Table column c gets
// the chunk's column sources[c], or NaN if that is negative. Returns the number of rows, or a negated
// ChunkStatus. `is_verified` skips the checksum.
EXPORT i32 addChunk(const u8* bytes, u32 length, u32 width, const i32* sources, u32 columns, double* table,
                    u32 stride, u32 row, double start, double end, double now, bool is_verified) {
  Chunk chunk(bytes, length);
  if (const ChunkStatus status = chunk.Open(is_verified); status != kOk) return -status;
  if (chunk.columns != width || chunk.rows > stride - row) return -kBadHeader;
  double* const times = table + row;
  if (!chunk.Read(0, times)) return -kBadColumn;
  const double expired = now - chunk.lifetime_seconds;
  const double unexpired = expired + (Abs(expired) > 1 ? Abs(expired) : 1) * __DBL_EPSILON__;
  if (unexpired > start) start = unexpired;
  u32 from = 0, to = chunk.rows;
  while (from < to && times[from] < start) from++;
  while (to > from && times[to - 1] >= end) to--;
  if (from == to) return 0;
  MoveToFront(times, from, to);
  for (u32 column = 0; column < columns; column++) {
    double* const values = times + (column + 1) * stride;
    if (sources[column] < 0) Fill(values, 0, to, kNaN);
    else if (static_cast<u32>(sources[column]) >= width) return -kBadHeader;
    else if (!chunk.Read(Chunk::kOwnColumns + sources[column], values)) return -kBadColumn;
    MoveToFront(values, from, to);
  }
  return static_cast<i32>(to - from);
}

// Appends `rows` rows of `width` cells each. A row's first cell is its timestamp.
EXPORT void addRows(const double* cells, u32 rows, u32 width, const i32* sources, u32 columns, double* table,
                    u32 stride, u32 row) {
  for (u32 column = 0; column <= columns; column++) {
    const i32 source = column == 0 ? 0 : sources[column - 1];
    for (u32 i = 0; i < rows; i++)
      table[column * stride + row + i] = source < 0 ? kNaN : cells[i * width + source];
  }
}

// Optionally rounds timestamps from seconds to milliseconds. Returns 1 if they are then strictly ascending.
EXPORT i32 finishTimes(double* times, u32 rows, bool to_milliseconds) {
  bool is_ascending = true;
  double previous = -__builtin_inf();
  for (u32 i = 0; i < rows; previous = times[i++]) {
    if (to_milliseconds) times[i] = __builtin_floor(times[i] * 1000 + 0.5);
    is_ascending &= times[i] > previous;
  }
  return is_ascending;
}

// Decodes slices of the chunks of a history block. See part::Read.
EXPORT i32 readPart(const u8* bytes, u32 length, const part::Slice* slices, u32 count, u32 width, u32 wanted,
                    double* columns, u32 rows) {
  return part::Read({bytes, length}, slices, count, width, wanted, columns, rows);
}

// Condenses such slices. Returns the number of kept rows, or -1 if the caller must decode the slices.
EXPORT i32 condensePart(const u8* bytes, u32 length, const part::Slice* slices, u32 count, u32 mode,
                        const u32* ends, u32* kept_rows, double* kept_values) {
  condense::Condenser condenser(static_cast<condense::Mode>(mode), ends, kept_rows, kept_values);
  return condense::AddChunks({bytes, length}, slices, count, condenser) ? condenser.Count() : -1;
}

// As condensePart, for decoded values.
EXPORT i32 condenseValues(const double* values, u32 rows, u32 mode, const u32* ends, u32* kept_rows,
                          double* kept_values) {
  if (!AreFinite(values, rows)) return -1;
  condense::Condenser condenser(static_cast<condense::Mode>(mode), ends, kept_rows, kept_values);
  condenser.AddNumbers(values, rows, condense::Unscaled{});
  return condenser.Count();
}

// Sets the range function and its steps. Call it again after the table has changed.
EXPORT void setWindow(u32 function, u32 steps, double start_ms, double step_ms, double range_ms) {
  spec = {static_cast<window::Function>(function), Min(steps, window::kStepsMax), start_ms, step_ms,
          range_ms};
  has_table_plan = false;
}

// Applies the range function to one column, from step `first` on, and adds the results to the totals unless
// `group_function` is negative. With `scratch`, NaN means absent; it holds 2 * rows doubles. A condensed
// series has `counts`, and no `scratch`.
// Returns twice the next step, plus 1 if any computed step has a value.
EXPORT u32 evaluate(const double* times, const double* values, const double* counts, u32 rows, double* scratch,
                    i32 group_function, u32 first, u32 budget) {
  window::Series series{times, values, rows, counts};
  const window::Step* plan = table_plan;
  if (scratch != nullptr && HasNaN(values, rows)) {
    series = WithoutAbsent(series, scratch);
    window::Plan(spec, series, column_plan);
    plan = column_plan;
  } else if (!has_table_plan) {
    window::Plan(spec, series, table_plan);
    has_table_plan = true;
  }
  const u32 next = window::Apply(spec, series, plan, first, budget, step_values, step_present);
  if (group_function >= 0)
    group::Add(static_cast<group::Function>(group_function), {totals, spec.steps}, step_values, step_present,
               first, next);
  u32 step = first;
  while (step < next && !step_present[step]) step++;
  return 2 * next + (step < next);
}

// Writes the indices of the best k of `count` values, best first. Requires 1 <= k <= count.
EXPORT void rank(const double* values, u32 count, u32 k, double sign, u32* indices) {
  TopHeap(values, sign, indices).Select(count, k);
}

// Appends `,[seconds,"value"]` to `*end` for each row from `first` on, and advances `*end`. Returns `rows`, or
// the first row with a number that decimal::Write does not support.
EXPORT u32 writePoints(const double* times_ms, const double* values, u32 first, u32 rows, u8** end) {
  // Many series are constant, so the text of the previous value is kept.
  u8 text[decimal::kBytesMax + decimal::kSlackBytes] = {};
  const u8* text_end = nullptr;
  for (u32 row = first; row < rows; row++) {
    const bool repeats = row > first && Load<u64>(values + row) == Load<u64>(values + row - 1);
    if (!repeats) text_end = decimal::Write(values[row], text);
    u8* to = decimal::Write(times_ms[row] / 1000, decimal::WriteText(",[", *end));
    if (to == nullptr || text_end == nullptr) return row;
    to = decimal::WriteText(",\"", to);
    __builtin_memcpy(to, text, decimal::kSlackBytes);
    *end = decimal::WriteText("\"]", to + (text_end - text));
  }
  return rows;
}
