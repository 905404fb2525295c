// CRC-32 (IEEE), sixteen bytes per iteration.
#pragma once
#include "platform.h"

class Crc32 {
 public:
  static u32 Of(const u8* bytes, u32 length) {
    if (table_[0][1] == 0) FillTable();
    u32 crc = ~0u;
    for (; length >= 16; bytes += 16, length -= 16) {
      const u32 rest =
          Word(8, Load<u32>(bytes + 4)) ^ Word(4, Load<u32>(bytes + 8)) ^ Word(0, Load<u32>(bytes + 12));
      crc = rest ^ Word(12, Load<u32>(bytes) ^ crc);
    }
    for (; length > 0; length--) crc = (crc >> 8) ^ table_[0][(crc ^ *bytes++) & 0xff];
    return ~crc;
  }

 private:
  // The contribution of a word that `following` more bytes follow.
  static u32 Word(u32 following, u32 word) {
    return table_[following + 3][word & 0xff] ^ table_[following + 2][(word >> 8) & 0xff] ^
           table_[following + 1][(word >> 16) & 0xff] ^ table_[following][word >> 24];
  }

  static void FillTable() {
    for (u32 byte = 0; byte < 256; byte++) {
      u32 crc = byte;
      for (u32 shift = 0; shift < 16; shift++) {
        for (u32 bit = 0; bit < 8; bit++) crc = (crc >> 1) ^ ((crc & 1) * 0xedb88320u);
        table_[shift][byte] = crc;
      }
    }
  }

  static inline u32 table_[16][256];
};
