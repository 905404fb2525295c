// Adaptive Rice codes (docs/internals/formats/chunk.md).
#pragma once
#include "reader.h"

class RiceDecoder {
 public:
  // Decodes numbers[1] to numbers[count - 1]. `head` is the stream's first byte, which the caller has read.
  static void Read(Reader& from, u32 head, double* numbers, u32 count) {
    if ((head & 0x1f) == kHasLowBits) return ReadLarge(from, numbers, count);
    RiceDecoder decoder(from, head & 0x1f);
    for (u32 i = 1; i < count && !from.failed;) {
      i = decoder.ReadPairs(numbers, i, count);
      if (i < count) numbers[i++] = ToSigned(decoder.Advance(decoder.TakeCode()));
    }
    decoder.bits_.Finish();
  }

 private:
  static constexpr u32 kEscape = 20;
  static constexpr u32 kCodedBits = 27;
  static constexpr u32 kHasLowBits = 0x1f;

  RiceDecoder(Reader& from, u32 first)
      : bits_{from, from.at * 8},
        average_(16u << Min(first, kCodedBits - 1)),
        parameter_(ParameterOf(average_)) {}

  static u32 ParameterOf(u32 unsigned_average) {
    const i32 average = static_cast<i32>(unsigned_average);
    return 31 - __builtin_clz(static_cast<u32>((average - (average >> 2) - (average >> 4)) >> 4) | 1);
  }

  static double ToSigned(u32 coded) { return static_cast<i32>((coded >> 1) ^ (0 - (coded & 1))); }

  // Updates the moving average. The parameter lags behind it by one number.
  u32 Advance(u32 coded) {
    parameter_ = ParameterOf(average_);
    average_ += coded - static_cast<u32>(static_cast<i32>(average_) >> 4);
    return coded;
  }

  // Hot path: two short codes per load. It stops before a long code and near the end of the bytes.
  u32 ReadPairs(double* numbers, u32 i, u32 count) {
    const u8* const bytes = bits_.source.bytes;
    const u32 length = bits_.source.length;
    while (i + 1 < count && (bits_.at >> 3) + 8 <= length) {
      u64 word = LoadBigEndian(bytes + (bits_.at >> 3)) << (bits_.at & 7);
#pragma GCC unroll 2
      for (u32 half = 0; half < 2; half++) {
        const u32 quotient = __builtin_clzll(~word | 1);
        const u32 size = quotient + 1 + parameter_;
        if (quotient >= kEscape || size > kStepBits) return i;
        // The zero that ends the quotient stays in front of the remainder.
        const u32 remainder = static_cast<u32>((word << quotient) >> (63 - parameter_));
        numbers[i++] = ToSigned(Advance((quotient << parameter_) | remainder));
        word <<= size;
        bits_.at += size;
      }
    }
    return i;
  }

  u32 TakeCode() {
    const u32 word = bits_.Peek();
    const u32 quotient = __builtin_clz(~word | 1);
    if (quotient >= kEscape || quotient + 1 + parameter_ > kStepBits) return TakeCodeBitwise();
    bits_.at += quotient + 1 + parameter_;
    return (quotient << parameter_) | ((word << quotient) >> (31 - parameter_));
  }

  u32 TakeCodeBitwise() {
    u32 quotient = 0;
    while (quotient < kEscape && bits_.Take(1) == 1) quotient++;
    if (quotient == kEscape) return static_cast<u32>(bits_.TakeLong(Min(bits_.Take(5), kCodedBits)));
    return ((quotient << parameter_) | static_cast<u32>(bits_.TakeLong(parameter_))) &
           ((1u << kCodedBits) - 1);
  }

  // Numbers whose low bits are stored verbatim.
  static void ReadLarge(Reader& from, double* numbers, u32 count) {
    const u32 low_bits = Min(from.Byte(), 53 - kCodedBits);
    const u32 first = from.Byte();
    RiceDecoder decoder(from, first);
    for (u32 i = 1; i < count && !from.failed; i++) {
      const u64 high = decoder.Advance(decoder.TakeCodeBitwise());
      numbers[i] = Unzigzag(static_cast<double>((high << low_bits) | decoder.bits_.TakeLong(low_bits)));
    }
    decoder.bits_.Finish();
  }

  BitReader bits_;
  u32 average_;
  u32 parameter_;
};
