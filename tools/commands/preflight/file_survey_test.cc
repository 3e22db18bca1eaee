#include "tools/commands/preflight/file_survey.h"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace quokka::preflight_tool {
namespace {

TEST(FileSurvey, ReadsTheOutputOfTheCheck) {
  FileFacts file;
  const auto directories = take_check_output(
      R"({"problems":[{"severity":"warning","key":"a","message":"b"},{"severity":"new"}],
          "broker_id":4,"log_dirs":["/x"],"inter_broker_protocol_version":"2.8-IV1"})",
      file);
  ASSERT_TRUE(directories);
  EXPECT_EQ(*directories, std::vector<std::string>{"/x"});
  ASSERT_EQ(file.problems.size(), 2u);
  EXPECT_EQ(file.problems[0].severity, Severity::warning);
  EXPECT_EQ(file.problems[1].severity, Severity::error);
  EXPECT_EQ(file.broker_id, BrokerId(4));
  EXPECT_EQ(file.protocol, (KafkaRelease{2, 8}));
}

TEST(FileSurvey, DoesNotTakeOtherOutputForACleanFile) {
  FileFacts file;
  for (const char* output : {"", "usage: quokka-broker", "[]", "{}", R"({"problems":[1]})"})
    EXPECT_FALSE(take_check_output(output, file)) << output;
  const auto hidden = take_check_output(R"({"problems":[],"broker_id":-1,"log_dirs":null})", file);
  ASSERT_TRUE(hidden);
  EXPECT_EQ(*hidden, std::nullopt);
  EXPECT_EQ(file.broker_id, std::nullopt);
}

TEST(DirectorySurvey, FindsTheFilesThatTheUserCannotWrite) {
  char name[] = "/tmp/quokka-preflight-XXXXXX";
  const std::string path = ::mkdtemp(name), segment = path + "/orders-0/0.log";
  std::filesystem::create_directory(path + "/orders-0");
  std::ofstream(path + "/meta.properties") << "broker.id=3\n";
  std::ofstream(segment) << "";
  for (const char* entry : {"", "/orders-0", "/meta.properties"})
    ::chmod((path + entry).c_str(), 0777);
  ::chmod(segment.c_str(), 0664);
  struct stat status{};
  ::stat(segment.c_str(), &status);

  const Result<DirectoryFacts> own = survey_directory(path, std::nullopt);
  EXPECT_EQ(own->denied_count, 0u);
  EXPECT_EQ(own->meta.at("broker.id"), "3");
  Account other{"other", ::geteuid() + 1, {}};
  EXPECT_EQ(survey_directory(path, other)->denied_count, 1u);
  EXPECT_EQ(survey_directory(path, other)->first_denied, segment);
  other.groups = {status.st_gid};
  EXPECT_EQ(survey_directory(path, other)->denied_count, 0u);
  EXPECT_FALSE(survey_directory(segment, std::nullopt));
  std::filesystem::remove_all(path);
  EXPECT_FALSE(survey_directory(path, std::nullopt));
}

}  // namespace
}  // namespace quokka::preflight_tool
