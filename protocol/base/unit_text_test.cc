#include "protocol/base/unit_text.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(UnitText, WholeSizesKeepAtLeastTwoDigits) {
  EXPECT_EQ(size_text(10'239), "10239 bytes");
  EXPECT_EQ(size_text(10'240), "10 KiB");
  EXPECT_EQ(size_text((10 << 20) - 1), "10239 KiB");
  EXPECT_EQ(size_text(int64_t{20} << 40), "20480 GiB");
}

TEST(UnitText, DecimalSizesStayBelow1024) {
  EXPECT_EQ(size_text(1023, SizeForm::decimal), "1023 B");
  EXPECT_EQ(size_text(1024 * 1024 - 1, SizeForm::decimal), "1.0 MiB");
  EXPECT_EQ(size_text(INT64_MAX, SizeForm::decimal), "8.0 EiB");
}

TEST(UnitText, TimesAreInUtc) {
  EXPECT_EQ(time_text({1'582'979'696'789}), "2020-02-29T12:34:56Z");
  EXPECT_EQ(time_text({0}, "%Y%m%d"), "19700101");
}

TEST(UnitText, ParsesIsoDurationsUpToALimit) {
  EXPECT_EQ(iso_duration_ms("P1dT2H3m4,5S", 4), 93'784'500);
  EXPECT_EQ(iso_duration_ms("-PT1M-0.5S", 4), -59'500);
  for (const char* wrong : {"PT5S", "P", "PT", "P1DT", "P1H", "PT1S1M", "PT1.5M", "PT.5S"})
    EXPECT_EQ(iso_duration_ms(wrong, 4), std::nullopt) << wrong;
}

}  // namespace
}  // namespace quokka
