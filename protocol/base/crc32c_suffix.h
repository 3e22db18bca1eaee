// Derives the CRC-32C of the end of a message without reading it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace quokka {

// A CRC is linear: that of the whole is the sum of the suffix's CRC and the prefix's CRC times
// x^(8 * suffix_bytes), modulo the polynomial. The highest bit is the coefficient of x^0.
inline uint32_t crc32c_of_suffix(uint32_t of_whole, uint32_t of_prefix, uint32_t suffix_bytes) {
  static constexpr auto kMultiply = [](uint32_t a, uint32_t b) {
    uint32_t product = 0;
    for (; a != 0; a <<= 1, b = (b >> 1) ^ ((b & 1) * 0x82f63b78)) product ^= (a >> 31) * b;
    return product;
  };
  static constexpr auto kPowers = [] {
    std::array<uint32_t, 32> powers{1u << 23};  // x^8, x^16, x^32 and so on
    for (size_t i = 1; i < powers.size(); ++i) powers[i] = kMultiply(powers[i - 1], powers[i - 1]);
    return powers;
  }();
  for (size_t i = 0; suffix_bytes != 0; ++i, suffix_bytes >>= 1)
    if ((suffix_bytes & 1) != 0) of_prefix = kMultiply(of_prefix, kPowers[i]);
  return of_whole ^ of_prefix;
}

}  // namespace quokka
