// Decodes the chunks of one part of a history block (docs/internals/formats/history-block.md).
#pragma once
#include "column.h"

namespace part {

constexpr u32 kChunkRowsMax = 480;
constexpr u32 kColumnsMax = 8;

// The rows `from` to `to - 1` of one chunk, which has `rows` rows.
struct Slice {
  u32 chunk, rows, from, to;
};

class Chunks {
 public:
  Reader from;

  Chunks(const u8* bytes, u32 length) : from{bytes, length, 0} {}

  // Moves to the columns of a later chunk. Returns a mask of the columns that have any value but 0.
  u32 Open(u32 chunk) {
    for (; next_chunk_ <= chunk && !from.failed; next_chunk_++) {
      from.at = next_at_;
      const double size = from.Varint();
      next_at_ = static_cast<u32>(Min<double>(from.at + size, from.length));
    }
    return from.Byte();
  }

 private:
  u32 next_chunk_ = 0, next_at_ = 0;
};

// Writes the rows of the slices to the first `wanted` of `width` columns, which have `rows` cells each. Returns a
// mask of the columns that it has written, or -1 for a corrupt part.
inline i32 Read(Chunks chunks, const Slice* slices, u32 count, u32 width, u32 wanted, double* columns,
                u32 rows) {
  static double scratch[kColumnsMax][kChunkRowsMax];
  Reader& from = chunks.from;
  u32 written = 0, row = 0;
  for (const Slice* slice = slices; slice < slices + count; slice++) {
    const u32 stored = chunks.Open(slice->chunk);
    if (stored >> width != 0) return -1;
    const u32 mask = stored & ((1u << wanted) - 1);
    const u32 size = slice->to - slice->from;
    for (u32 i = 0; (mask | written) >> i != 0; i++) {
      double* const to = columns + i * rows;
      if ((mask >> i & 1) == 0) {
        if ((written >> i & 1) != 0) Fill(to, row, row + size, 0);
        continue;
      }
      const u32 head = from.Byte();
      const u32 source = column::IsCopy(head) ? from.Byte() : i;
      if (!column::IsCopy(head)) column::Read(from, head, scratch[i], slice->rows);
      else if (source >= i || (mask >> source & 1) == 0) return -1;
      if ((written >> i & 1) == 0) Fill(to, 0, row, 0);
      __builtin_memcpy(to + row, scratch[source] + slice->from, size * sizeof(double));
    }
    if (from.failed) return -1;
    written |= mask;
    row += size;
  }
  return static_cast<i32>(written);
}

}  // namespace part
