// Selects the k best values with a bounded binary heap, in O(n log k).
#pragma once
#include "platform.h"

class TopHeap {
 public:
  // `sign` is 1 for the highest values and -1 for the lowest.
  TopHeap(const double* values, double sign, u32* indices) : values_(values), sign_(sign), heap_(indices) {}

  // Writes the indices of the best k of `count` values, best first. Requires 1 <= k <= count.
  void Select(u32 count, u32 k) {
    for (u32 i = 0; i < k; i++) heap_[i] = i;
    for (u32 i = k / 2; i-- > 0;) SiftDown(i, k, heap_[i]);
    double worst = values_[heap_[0]] * sign_;
    for (u32 i = k; i < count; i++) {
      if (values_[i] * sign_ <= worst || !Beats(i, heap_[0])) continue;
      SiftDown(0, k, i);
      worst = values_[heap_[0]] * sign_;
    }
    for (u32 size = k; size-- > 1;) {
      const u32 last = heap_[size];
      heap_[size] = heap_[0];
      SiftDown(0, size, last);
    }
  }

 private:
  // NaN loses against every number, and of equal values the lower index wins.
  bool Beats(u32 a, u32 b) const {
    const double left = values_[a] * sign_, right = values_[b] * sign_;
    if (IsNaN(left) != IsNaN(right)) return IsNaN(right);
    return left > right || (!(left < right) && a < b);
  }

  // Places `index` at or below `at`. The root is the worst entry.
  void SiftDown(u32 at, u32 size, u32 index) {
    for (u32 child = 2 * at + 1; child < size; at = child, child = 2 * at + 1) {
      if (child + 1 < size && Beats(heap_[child], heap_[child + 1])) child++;
      if (!Beats(index, heap_[child])) break;
      heap_[at] = heap_[child];
    }
    heap_[at] = index;
  }

  const double* values_;
  double sign_;
  u32* heap_;
};
