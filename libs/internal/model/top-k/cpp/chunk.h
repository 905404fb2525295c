// Checks a chunk and finds its columns (docs/internals/formats/chunk.md).
#pragma once
#include "checksum.h"
#include "column.h"

// Keep these in step with CHUNK_PROBLEMS in src/chunk-faults.ts.
enum ChunkStatus : i32 {
  kOk,
  kTruncated,
  kUnknownVersion,
  kBadChecksum,
  kBadHeader,
  kBadDirectory,
  kBadColumn
};

class Chunk {
 public:
  static constexpr u32 kOwnColumns = 3;
  u32 rows = 0;
  u32 columns = 0;
  u32 lifetime_seconds = 0;

  Chunk(const u8* bytes, u32 length) : bytes_(bytes), length_(length) {}

  // Only one chunk can be open at a time.
  ChunkStatus Open(bool is_verified) {
    if (length_ < kHeaderBytes + 4) return kTruncated;
    if (bytes_[0] != 1) return kUnknownVersion;
    // Bit offsets have 32 bits.
    if (Load<u32>(bytes_ + 4) != length_ || length_ >= 1u << 28) return kTruncated;
    const u32 end = length_ - 4;
    if (!is_verified && Load<u32>(bytes_ + end) != Crc32::Of(bytes_, end)) return kBadChecksum;
    rows = Load<u32>(bytes_) >> 16;
    lifetime_seconds = Load<u32>(bytes_ + 8);
    columns = Load<u32>(bytes_ + 12) & 0xffff;
    if (rows == 0 || rows > kRowsMax) return kBadHeader;
    Reader from{bytes_, length_, kHeaderBytes};
    u32 size = 0;
    for (u32 column = 0; column < kOwnColumns + columns; column++) {
      offsets_[column] = size;
      const bool is_short = from.at < length_ && bytes_[from.at] < 0x80;
      size += is_short ? from.Byte() : static_cast<u32>(Min<double>(from.Varint(), length_));
      if (from.failed || size > end) return kBadDirectory;
    }
    base_ = from.at;
    return base_ + size > end ? kBadDirectory : kOk;
  }

  // Decodes `rows` values. Column 0 has the timestamps. Returns false for a corrupt column.
  bool Read(u32 index, double* values) const {
    Reader from{bytes_, length_, base_ + offsets_[index]};
    u32 head = from.Byte();
    if (column::IsCopy(head)) {
      const double original = from.Varint();
      if (from.failed || original >= index) return false;
      from.at = base_ + offsets_[static_cast<u32>(original)];
      if (column::IsCopy(head = from.Byte())) return false;
    }
    column::Read(from, head, values, rows);
    return !from.failed;
  }

 private:
  static constexpr u32 kHeaderBytes = 30;
  static constexpr u32 kRowsMax = 16384;
  static inline u32 offsets_[kOwnColumns + 0xffff];
  const u8* bytes_;
  u32 length_;
  u32 base_ = 0;
};
