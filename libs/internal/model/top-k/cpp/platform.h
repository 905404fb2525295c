// The few primitives that the kernels need. The WebAssembly build has no standard library.
#pragma once

using u8 = __UINT8_TYPE__;
using u32 = __UINT32_TYPE__;
using i32 = __INT32_TYPE__;
using u64 = __UINT64_TYPE__;
using f64x2 = double __attribute__((vector_size(16)));
using u64x2 = u64 __attribute__((vector_size(16)));
using u8x16 = u8 __attribute__((vector_size(16)));

#define EXPORT extern "C" __attribute__((visibility("default")))

constexpr double kNaN = __builtin_nan("");

// Unaligned little-endian access.
template <typename T>
inline T Load(const void* from) {
  T value;
  __builtin_memcpy(&value, from, sizeof value);
  return value;
}

template <typename T>
inline void Store(void* to, T value) {
  __builtin_memcpy(to, &value, sizeof value);
}

// WebAssembly has no scalar byte swap, so this uses a SIMD shuffle.
inline u64 LoadBigEndian(const u8* from) {
  const u8x16 bytes = (u8x16)u64x2{Load<u64>(from), 0};
  return (
      (u64x2)__builtin_shufflevector(bytes, bytes, 7, 6, 5, 4, 3, 2, 1, 0, 8, 9, 10, 11, 12, 13, 14, 15))[0];
}

template <typename T>
inline T Min(T a, T b) {
  return a < b ? a : b;
}

template <typename T>
inline T Max(T a, T b) {
  return a > b ? a : b;
}

inline bool IsNaN(double value) { return value != value; }
inline double Abs(double value) { return __builtin_fabs(value); }
inline bool IsFinite(double value) { return Abs(value) < __builtin_inf(); }

inline void Fill(double* values, u32 from, u32 to, double value) {
  for (u32 i = from; i < to; i++) values[i] = value;
}
