// The probe against a server that can have the defects of real stores.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "protocol/objects/s3/s3_store.h"
#include "protocol/objects/testing/scripted_http_server.h"
#include "protocol/objects/testing/store_calls.h"

namespace quokka::test {
namespace upload_probe {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

std::string header_in(const std::string& request, const std::string& name) {
  const size_t line = request.find("\r\n" + name + ": ");
  if (line == std::string::npos) return "";
  const size_t value = line + name.size() + 4;
  return request.substr(value, request.find('\r', value) - value);
}

class UploadProbeTest : public ::testing::Test {
 protected:
  UploadProbeTest() {
    settings.url = "s3://b";
    settings.bucket_url = server.url() + "/b";
    settings.credentials = AwsKeys{"id", "secret"};
    settings.part_bytes = 9;
  }

  static std::string reply(int status, const std::string& root, const std::string& content = "") {
    return http_reply(status, "<" + root + ">" + content + "</" + root + ">");
  }

  std::string respond(const std::string& request) const {
    const auto has = [&](const std::string& text) { return request.contains(text); };
    if (!denied.empty() && has(denied))
      return reply(403, "Error", xml_leaf("Code", "AccessDenied"));
    const std::string absent = reply(404, "Error", xml_leaf("Code", "NoSuchKey"));
    if (request.starts_with("GET /b/") || (has("if-match: ") && !ignored.contains("if-match")))
      return absent;
    if (has("?delete=")) return reply(200, "DeleteResult");
    if (request.starts_with("GET")) return reply(200, "ListMultipartUploadsResult");
    if (request.starts_with("DELETE")) return http_reply(200, "");
    if (has("?uploads="))
      return reply(200, "InitiateMultipartUploadResult", xml_leaf("UploadId", "u"));
    if (request.starts_with("POST")) return reply(200, "CompleteMultipartUploadResult");
    const std::string crc = header_in(request, kCrc32cHeader);
    const std::string used = !crc.empty() ? "crc32c" : has("content-md5: ") ? "md5" : "sha256";
    const bool is_verified =
        !ignored.contains(used) && !(has("partNumber") && ignored.contains(used + " of parts"));
    if (is_verified && request.ends_with("broken"))
      return reply(400, "Error", xml_leaf("Code", "BadDigest"));
    const std::string echo = ignored.contains("echo") ? "" : kCrc32cHeader + (": " + crc) + "\r\n";
    return http_reply(200, "", "ETag: \"v\"\r\n" + echo);
  }

  // The error of the probe, or the request of the last part of a later upload.
  std::string probe() {
    server.respond_with([this](const std::string& request) { return respond(request); });
    if (const Status probed = store.emplace(settings).probe_uploads("p/a"); !probed)
      return error_text(probed);
    EXPECT_EQ(error_text(put_text(*store, "a", "123456789end")), "");
    return server.requests().end()[-2];
  }

  std::set<std::string> ignored;
  std::string denied;
  ScriptedHttpServer server;
  S3Settings settings;
  std::optional<S3ObjectStore> store;
};

TEST_F(UploadProbeTest, ChoosesTheCheapestChecksumThatTheStoreVerifies) {
  EXPECT_THAT(probe(), AllOf(HasSubstr(";x-amz-checksum-crc32c;"), Not(HasSubstr("md5"))));
  EXPECT_THAT(server.requests().back(), HasSubstr("<ChecksumCRC32C>4waSgw==</ChecksumCRC32C>"));
  for (const char* defect : {"crc32c", "crc32c of parts", "echo"}) {
    ignored = {defect};
    EXPECT_THAT(probe(), AllOf(StartsWith("PUT"), HasSubstr("content-md5: "))) << defect;
  }
  ignored = {"crc32c", "md5 of parts"};
  EXPECT_THAT(probe(), AllOf(StartsWith("PUT"), Not(HasSubstr("UNSIGNED-PAYLOAD"))));
  ignored = {};
  denied = "crc32c";
  EXPECT_THAT(probe(), HasSubstr("content-md5: "));
  denied = "";
  settings.checksum = S3Checksum::md5;
  EXPECT_THAT(probe(), HasSubstr("content-md5: "));
}

TEST_F(UploadProbeTest, RejectsAStoreThatVerifiesNoChecksum) {
  ignored = {"crc32c", "md5", "sha256 of parts"};
  EXPECT_THAT(probe(), AllOf(StartsWith("INVALID_CONFIG"),
                             HasSubstr("with MD5, it accepts a damaged object"),
                             HasSubstr("with SHA-256, it accepts a damaged part")));
}

TEST_F(UploadProbeTest, NamesAMissingPermissionForUnfinishedUploads) {
  denied = "DELETE /";
  EXPECT_THAT(probe(), AllOf(StartsWith("INVALID_CONFIG"), HasSubstr("s3:AbortMultipartUpload")));
  denied = "max-uploads";
  EXPECT_THAT(probe(),
              AllOf(StartsWith("INVALID_CONFIG"), HasSubstr("s3:ListBucketMultipartUploads")));
}

TEST_F(UploadProbeTest, ReadsBeforeAConditionalWriteOnlyIfTheStoreWouldCreateTheObject) {
  for (const std::string first_request : {"PUT", "GET"}) {
    EXPECT_THAT(probe(), StartsWith("PUT"));
    const size_t before = server.requests().size();
    EXPECT_FALSE(store->put_if("a", bytes_of("1"), "v").value());
    EXPECT_THAT(server.requests().at(before), StartsWith(first_request));
    ignored = {"if-match"};
  }
}

TEST_F(UploadProbeTest, AnUploadFailsOnceIfTheStoreStopsConfirmingTheCrc) {
  EXPECT_THAT(probe(), HasSubstr(kCrc32cHeader));
  server.respond({http_reply(200, "", "ETag: \"v\"\r\n")});
  EXPECT_THAT(error_text(put_text(*store, "a", "1")), HasSubstr("does not confirm"));
  EXPECT_EQ(error_text(put_text(*store, "a", "1")), "");
  EXPECT_THAT(server.requests().back(), HasSubstr("content-md5: "));
}

TEST_F(UploadProbeTest, RequestsEncryptionOnlyWhereAnObjectIsCreated) {
  settings.encryption_headers = {{"x-amz-server-side-encryption", "AES256"}};
  EXPECT_THAT(probe(), StartsWith("PUT"));
  EXPECT_TRUE(store->put_if("a", bytes_of("1"), "").value());
  for (const std::string& request : server.requests()) {
    const bool creates = !request.starts_with("GET") && !request.contains("?delete=") &&
                         !request.contains("uploadId=");
    EXPECT_EQ(header_in(request, "x-amz-server-side-encryption"), creates ? "AES256" : "")
        << request;
  }
}

}  // namespace upload_probe
}  // namespace quokka::test
