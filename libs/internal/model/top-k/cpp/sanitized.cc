// Runs the kernels natively, for the sanitizers. Every buffer has exactly its stated size.
//
// stdin:  for each chunk, u32 length, u32 columns and the bytes.
// stdout: doubles. For each chunk, the result of addChunk, and then that many values of each table column.
#include <cstdio>
#include <vector>

#include "kernel.cc"

static void RunFunctions(std::vector<double>& table, u32 stride, u32 rows, u32 columns) {
  if (!finishTimes(table.data(), rows, true)) return;
  const std::vector<double> times(table.begin(), table.begin() + rows);
  std::vector<double> scratch(2 * rows);
  for (u32 function = 0; function <= window::kLast; function++) {
    setWindow(function, 25, times[0] - 30000, 29000, 75000);
    for (u32 column = 1; column <= columns; column++) {
      const std::vector<double> values(table.begin() + column * stride,
                                       table.begin() + column * stride + rows);
      for (u32 step = 0; step < 25;)
        step = evaluate(times.data(), values.data(), nullptr, rows,
                        column % 3 == 0 ? nullptr : scratch.data(), (function + column) % (group::kCount + 1),
                        step, 20) /
               2;
      std::vector<u8> text(rows * (6 + 2 * decimal::kBytesMax) + decimal::kSlackBytes);
      u8* end = text.data();
      for (u32 row = 0; row < rows; row++) row = writePoints(times.data(), values.data(), row, rows, &end);
      std::vector<u32> indices(1 + function % rows);
      rank(values.data(), rows, indices.size(), column % 2 == 0 ? 1 : -1, indices.data());
    }
  }
}

// Reads the bytes from each of their first positions as the only chunk of a block's part.
static void RunParts(const std::vector<u8>& bytes, u32 stride) {
  const u32 rows = Min(stride, part::kChunkRowsMax);
  for (u32 at = 30; rows > 0 && at < Min<u32>(bytes.size(), 46); at++) {
    const u32 width = 1 + at % part::kColumnsMax, mode = at % (condense::kMax + 1);
    std::vector<u8> chunk{0x7f, static_cast<u8>(at % 3 == 0 ? (1 << width) - 1 : 1)};
    chunk.insert(chunk.end(), bytes.begin() + at, bytes.end());
    chunk.shrink_to_fit();
    const part::Slice slice{0, rows, rows / 4, rows};
    const u32 size = slice.to - slice.from;
    std::vector<double> columns(width * size), values(size);
    readPart(chunk.data(), chunk.size(), &slice, 1, width, width, columns.data(), size);
    std::vector<u32> ends, kept(size);
    for (u32 end = 0; end < size;) ends.push_back(end = Min(size, end + 1 + end % 23));
    condensePart(chunk.data(), chunk.size(), &slice, 1, mode, ends.data(), kept.data(), values.data());
    condenseValues(columns.data(), size, mode, ends.data(), kept.data(), values.data());
  }
}

int main() {
  for (u32 head[2]; std::fread(head, sizeof head, 1, stdin) == 1;) {
    const auto [length, columns] = head;
    std::vector<u8> bytes(length);
    if (length > 0 && std::fread(bytes.data(), length, 1, stdin) != 1) return 1;
    const u32 stride = length < 4 ? 0 : Min<u32>(bytes[2] | bytes[3] << 8, 16384);
    RunParts(bytes, stride);
    std::vector<i32> sources(columns);
    for (u32 column = 0; column < columns; column++) sources[column] = column;
    std::vector<double> table((columns + 1) * stride);
    const double result = addChunk(bytes.data(), length, columns, sources.data(), columns, table.data(),
                                   stride, 0, -__builtin_inf(), __builtin_inf(), -__DBL_MAX__, false);
    std::fwrite(&result, sizeof result, 1, stdout);
    if (result <= 0) continue;
    for (u32 column = 0; column <= columns; column++) std::fwrite(&table[column * stride], 8, result, stdout);
    RunFunctions(table, stride, result, columns);
  }
}
