// Bounds-checked readers of bytes and bits. A read past the end returns 0 and sets `failed`.
//
// Integers are doubles, as in the TypeScript decoder, so that both round alike on a crafted chunk.
#pragma once
#include "platform.h"

// The longest read of the bit stream that needs only one 32-bit word.
constexpr u32 kStepBits = 24;

inline double Unzigzag(double coded) {
  return (static_cast<u64>(coded) & 1) == 0 ? coded / 2 : -(coded + 1) / 2;
}

struct Reader {
  const u8* bytes;
  u32 length;
  u32 at;
  bool failed = false;

  u32 Byte() {
    if (at < length) return bytes[at++];
    failed = true;
    return 0;
  }

  double Varint() {
    u64 value = 0;
    for (u32 shift = 0; shift < 56; shift += 7) {
      const u32 byte = Byte();
      value |= static_cast<u64>(byte & 0x7f) << shift;
      if (byte < 0x80) return static_cast<double>(static_cast<__INT64_TYPE__>(value));
    }
    failed = true;
    return 0;
  }

  double Signed() { return Unzigzag(Varint()); }
};

// Reads the most significant bit first. Three more bytes must follow the last bit.
struct BitReader {
  Reader& source;
  u32 at;

  // The next 25 to 32 bits, left-aligned.
  u32 Peek() {
    if ((at >> 3) + 4 <= source.length)
      return __builtin_bswap32(Load<u32>(source.bytes + (at >> 3))) << (at & 7);
    source.failed = true;
    return 0;
  }

  // Up to kStepBits bits.
  u32 Take(u32 bits) {
    if (bits == 0) return 0;
    const u32 word = Peek();
    at += bits;
    return word >> (32 - bits);
  }

  // Up to 48 bits.
  u64 TakeLong(u32 bits) {
    const u32 low = Min(bits, kStepBits);
    const u64 high = Take(bits - low);
    return (high << low) | Take(low);
  }

  // Continues the byte reader after the last bit.
  void Finish() { source.at = (at + 7) >> 3; }
};
