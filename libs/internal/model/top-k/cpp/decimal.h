// Writes a double as the shortest decimal that parses to the same value, as JavaScript and Prometheus do.
//
// The method is Schubfach (Giulietti, 2020). Between 1e-6 and 2^53 its product is exact in 128 bits, so it
// needs no table of rounded powers. Other magnitudes are left to the caller.
#pragma once
#include "platform.h"

namespace decimal {

constexpr u32 kDecimalsMax = 22;
// A sign, "0.", and the decimals of the smallest magnitude.
constexpr u32 kBytesMax = 3 + kDecimalsMax;
// Copies of a fixed size are faster than loops. They overwrite up to this many bytes after a number.
constexpr u32 kSlackBytes = 32;
constexpr u32 kFractionBits = 52;

struct Tables {
  u64 powers_of_five[kDecimalsMax + 1] = {1};
  // The two digits of each number below 100.
  u8 pairs[200] = {};

  constexpr Tables() {
    for (u32 i = 1; i <= kDecimalsMax; i++) powers_of_five[i] = 5 * powers_of_five[i - 1];
    for (u32 i = 0; i < 100; i++) {
      pairs[2 * i] = '0' + i / 10;
      pairs[2 * i + 1] = '0' + i % 10;
    }
  }
};

constexpr Tables kTables;

// The value digits / 10^decimals.
struct Decimal {
  u64 digits;
  u32 decimals;
};

// The upper half of the product of two factors below 2^63.
inline u64 MultiplyHigh(u64 a, u64 b) {
  const u64 a_low = static_cast<u32>(a), b_low = static_cast<u32>(b);
  const u64 middle = (a >> 32) * b_low + a_low * (b >> 32) + (a_low * b_low >> 32);
  return (a >> 32) * (b >> 32) + (middle >> 32);
}

// Requires a value of at least 1e-6 that is not an integer.
inline Decimal Shortest(double value) {
  const u64 bits = Load<u64>(&value);
  const u64 significand = (bits & ((1ull << kFractionBits) - 1)) | 1ull << kFractionBits;
  const u32 halvings = 1075 - static_cast<u32>(bits >> kFractionBits);
  // With this many decimals, neighbouring doubles are 1 to 10 units of the last digit apart.
  const u32 decimals = (halvings * 1233 >> 12) + 1;
  // The distance of neighbouring doubles, in 2^-shift units. It is odd, so no decimal lies halfway.
  const u64 spacing = kTables.powers_of_five[decimals];
  const u32 shift = halvings - decimals;
  const u64 unit = 1ull << shift;
  const u64 low = significand * spacing;
  const u64 digits = MultiplyHigh(significand, spacing) << 1 << (63 - shift) | low >> shift;
  const u64 rest = low & (unit - 1);
  // At most one multiple of ten parses to the value, and it is shorter than any other candidate.
  const u64 tens = digits / 10;
  const u64 above_tens = (digits - 10 * tens) * unit + rest;
  if (2 * above_tens < spacing) return {tens, decimals - 1};
  if (2 * (10 * unit - above_tens) < spacing) return {tens + 1, decimals - 1};
  const bool rounds_up = 2 * rest + (digits & 1) > unit;
  return {digits + rounds_up, decimals};
}

// Writes eight digits, with leading zeros.
inline void WriteEight(u32 number, u8* to) {
  const u32 high = number / 10000, low = number % 10000;
  __builtin_memcpy(to, kTables.pairs + 2 * (high / 100), 2);
  __builtin_memcpy(to + 2, kTables.pairs + 2 * (high % 100), 2);
  __builtin_memcpy(to + 4, kTables.pairs + 2 * (low / 100), 2);
  __builtin_memcpy(to + 6, kTables.pairs + 2 * (low % 100), 2);
}

// Requires a number that is not 0.
inline u32 CountDigits(u64 number) {
  const u32 power = (64 - __builtin_clzll(number)) * 1233 >> 12;
  return power + (number >= kTables.powers_of_five[power] << power);
}

inline u8* WriteDecimal(const Decimal& number, u8* to) {
  constexpr u32 kDigits = 24;
  constexpr u64 kEight = 100000000;
  u8 digits[2 * kDigits] = {};
  const u64 high = number.digits / kEight;
  Store<u64>(digits, 0x3030303030303030 + (high / kEight << 56));
  WriteEight(static_cast<u32>(high % kEight), digits + 8);
  WriteEight(static_cast<u32>(number.digits - high * kEight), digits + 16);
  const u32 point = kDigits - number.decimals;
  const u32 first = Min(point - 1, kDigits - CountDigits(number.digits));
  __builtin_memcpy(to, digits + first, 16);
  to += point - first;
  u32 end = kDigits;
  while (end > point && digits[end - 1] == '0') end--;
  if (end == point) return to;
  *to = '.';
  __builtin_memcpy(to + 1, digits + point, kDigits);
  return to + 1 + (end - point);
}

// Copies a literal without its terminator.
template <u32 kSize>
inline u8* WriteText(const char (&text)[kSize], u8* to) {
  __builtin_memcpy(to, text, kSize - 1);
  return to + kSize - 1;
}

// Returns the end of the text, or null for a magnitude outside the supported range.
inline u8* Write(double value, u8* to) {
  if (IsNaN(value)) return WriteText("NaN", to);
  if (!IsFinite(value)) return value > 0 ? WriteText("+Inf", to) : WriteText("-Inf", to);
  const double size = Abs(value);
  if (size >= 0x1p53 || (size < 1e-6 && size != 0)) return nullptr;
  if (__builtin_signbit(value)) *to++ = '-';
  if (size == 0) return WriteText("0", to);
  const bool is_integer = size == __builtin_floor(size);
  return WriteDecimal(is_integer ? Decimal{static_cast<u64>(size), 0} : Shortest(size), to);
}

}  // namespace decimal
