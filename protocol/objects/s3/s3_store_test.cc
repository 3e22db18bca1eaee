// The responses that a real server does not give on demand. The contract of all stores runs against
// real servers in integration-tests/tiering/.
#include "protocol/objects/s3/s3_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/client/testing/web_server_for_test.h"
#include "protocol/objects/testing/scripted_http_server.h"
#include "protocol/objects/testing/store_calls.h"

namespace quokka::test {
namespace {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::SizeIs;
using ::testing::StartsWith;

std::string object_reply(const std::string& content = "") {
  return http_reply(200, content, "ETag: \"v\"\r\n");
}

std::string error_reply(int status, const std::string& code, const std::string& more = "") {
  return http_reply(status, " \n<Error>" + xml_leaf("Code", code) + more + "</Error>");
}

std::string result_reply(const std::string& operation, const std::string& content = "") {
  return http_reply(200, "<" + operation + "Result>" + content + "</" + operation + "Result>");
}

std::string page_reply(const ObjectKeys& keys, const std::string& token = "") {
  std::string content = xml_leaf("IsTruncated", token.empty() ? "false" : "true") +
                        xml_leaf("NextContinuationToken", token);
  for (const std::string& key : keys) {
    content += key.ends_with('/')
                   ? "<CommonPrefixes>" + xml_leaf("Prefix", key) + "</CommonPrefixes>"
                   : "<Contents><Size>1</Size>" + xml_leaf("Key", key) + "</Contents>";
  }
  return result_reply("ListBucket", content);
}

class S3StoreTest : public ::testing::Test {
 protected:
  S3StoreTest() {
    settings.url = "s3://b/p";
    settings.bucket_url = server.url() + "/b";
    settings.prefix = "p/";
    settings.region = "us-east-1";
    settings.credentials = AwsKeys{"id", "hunter2", "ticket"};
    settings.part_bytes = 9;
    settings.keys_per_request_max = 2;
    settings.first_backoff = Duration::micros(100);
  }

  // Opens a new store with the current settings.
  ObjectStore& given(std::deque<std::string> responses) {
    server.respond(std::move(responses));
    return store.emplace(settings);
  }

  const std::string upload_begun =
      result_reply("InitiateMultipartUpload", xml_leaf("UploadId", "u"));
  ScriptedHttpServer server;
  S3Settings settings;
  std::optional<S3ObjectStore> store;
};

TEST_F(S3StoreTest, ReusesItsConnection) {
  given({object_reply(), error_reply(404, "NoSuchKey"), object_reply("1")});
  EXPECT_TRUE(put_text(*store, "a", "1"));
  EXPECT_EQ(object_text(*store, "b"), "absent");
  EXPECT_EQ(object_text(*store, "a"), "1");
  EXPECT_EQ(server.connections(), 1);
}

TEST_F(S3StoreTest, SignsTheChecksumAndTheSessionToken) {
  EXPECT_TRUE(put_text(given({object_reply()}), "a", ""));
  EXPECT_THAT(
      server.requests().at(0),
      AllOf(HasSubstr("content-md5: 1B2M2Y8AsgTpgAmY7PhCfg==\r\n"), HasSubstr("=content-md5;"),
            HasSubstr(";x-amz-security-token,"), Not(HasSubstr("hunter2"))));
}

TEST_F(S3StoreTest, KeepsTheEndOfALongMessageAndTheRequestIds) {
  const std::string message = xml_leaf("Message", std::string(1000, 'x') + " by a policy");
  given({error_reply(403, "AccessDenied",
                     message + xml_leaf("RequestId", "R") + xml_leaf("HostId", "H"))});
  EXPECT_THAT(object_text(*store, "a"),
              HasSubstr("by a policy), request id R, extended request id H;"));
  EXPECT_THAT(object_text(given({http_reply(502, "", "X-Amz-Request-Id: R\r\n")}), "a"),
              EndsWith("status 502, request id R"));
}

TEST_F(S3StoreTest, AThrottledPartHasTenAttempts) {
  std::deque<std::string> responses(9, error_reply(503, "SlowDown"));
  responses.push_front(upload_begun);
  responses.insert(responses.end(),
                   {object_reply(), object_reply(), result_reply("CompleteMultipartUpload")});
  EXPECT_EQ(error_text(put_text(given(responses), "a", "123456789end")), "");
  EXPECT_FALSE(put_text(given({error_reply(503, "SlowDown")}), "a", "1"));
  EXPECT_THAT(server.requests(), SizeIs(10));
}

TEST_F(S3StoreTest, LearnsThatAStoreMatchesAnEtagOnlyWithoutQuotes) {
  given({object_reply(), http_reply(412, ""), object_reply()});
  for (int write = 0; write < 2; ++write)
    EXPECT_EQ(store->put_if("a", bytes_of("1"), "\"v\"").value(), "\"v\"");
  const auto is_bare = HasSubstr("if-match: v\r\n");
  const auto is_read = StartsWith("GET");
  EXPECT_THAT(server.requests(), ElementsAre(is_read, HasSubstr("if-match: \"v\""), is_read,
                                             is_bare, is_read, is_bare));
}

TEST_F(S3StoreTest, RetriesTransientErrorsFiveTimesAtMost) {
  const std::string torn = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 9\r\n\r\nxx";
  given(
      {error_reply(503, "SlowDown"), torn, error_reply(400, "RequestTimeout"), object_reply("1")});
  EXPECT_EQ(object_text(*store, "a"), "1");
  EXPECT_EQ(object_text(given({http_reply(502, "<html>")}), "a"),
            "NETWORK_EXCEPTION: cannot read s3://b/p/a: status 502");
  EXPECT_THAT(server.requests(), SizeIs(5));
}

TEST_F(S3StoreTest, NamesWhatAnOperatorMustFixWithoutRetrying) {
  const std::pair<std::string, std::string> cases[] = {
      {error_reply(404, "NoSuchBucket"), "create the bucket"},
      {http_reply(404, "Not Found"), "check the endpoint"},
      {error_reply(403, "SignatureDoesNotMatch"), "check the secret access key"},
      {error_reply(403, "InvalidAccessKeyId"), "check the access key id"},
      {error_reply(403, "AccessDenied"), "permissions"},
      {error_reply(403, "RequestTimeTooSkewed"), "clock"},
      {error_reply(501, "NotImplemented"), "conditional writes"},
      {error_reply(400, "AuthorizationHeaderMalformed", xml_leaf("Region", "eu-1")), "region=eu-1"},
      {http_reply(301, "", "Location: /other\r\nX-Amz-Bucket-Region: eu-2\r\n"), "region=eu-2"},
      {error_reply(400, "InvalidToken", xml_leaf("Message", "ticket\n")), "([hidden]\\x0"}};
  for (const auto& [response, remedy] : cases) {
    const std::vector<std::string> errors = errors_of_all_calls(given({response}), "a");
    EXPECT_THAT(errors, Each(AllOf(StartsWith("INVALID_CONFIG"), HasSubstr("s3://b/p/a"),
                                   HasSubstr(remedy))));
    EXPECT_THAT(server.requests(), SizeIs(errors.size()));
  }
}

TEST_F(S3StoreTest, RecognizesAFullStoreWithoutRetrying) {
  for (const std::string& response : {error_reply(403, "QuotaExceeded"), http_reply(507, ""),
                                      error_reply(400, "XMinioAdminBucketQuotaExceeded")}) {
    EXPECT_EQ(put_text(given({response}), "a", "1").code(), kStoreFull);
    EXPECT_THAT(server.requests(), SizeIs(1));
  }
}

TEST_F(S3StoreTest, ListsTimesAndTheArchivedObjectsThatAreNotRestored) {
  const auto entry = [](const char* key, const char* storage_class, const std::string& restore) {
    return "<Contents><Size>1</Size><LastModified>1970-01-01T00:01:00.000Z</LastModified>" +
           xml_leaf("Key", key) + xml_leaf("StorageClass", storage_class) + "<RestoreStatus>" +
           restore + "</RestoreStatus></Contents>";
  };
  given({result_reply(
      "ListBucket",
      xml_leaf("IsTruncated", "false") + entry("p/a", "GLACIER_IR", "") +
          entry("p/b", "DEEP_ARCHIVE", xml_leaf("IsRestoreInProgress", "true")) +
          entry("p/c", "GLACIER", xml_leaf("RestoreExpiryDate", "2030-01-01T00:00:00.000Z")))});
  std::vector<bool> archived;
  EXPECT_TRUE(store->list({""}, [&](const ListedObject& object) {
    EXPECT_EQ(object.modified_ms, 60'000);
    archived.push_back(object.is_archived);
    return true;
  }));
  EXPECT_THAT(archived, ElementsAre(false, true, false));
  EXPECT_THAT(server.requests(),
              ElementsAre(Not(HasSubstr("RestoreStatus")), HasSubstr("RestoreStatus")));
}

TEST_F(S3StoreTest, AWebPageIsNoSuccess) {
  EXPECT_THAT(errors_of_all_calls(given({http_reply(200, "<html>Welcome</html>")}), "a"),
              Each(StartsWith("NETWORK_EXCEPTION")));
}

TEST_F(S3StoreTest, ADeadStoreFailsEveryCall) {
  server.stop();
  EXPECT_THAT(errors_of_all_calls(given({""}), "a"),
              Each(AllOf(StartsWith("NETWORK_EXCEPTION"), HasSubstr("connect"))));
}

TEST_F(S3StoreTest, AStalledRequestIsRepeatedOnce) {
  settings.timeout = Duration::millis(300);
  given({"", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nxx", object_reply()});
  EXPECT_THAT(object_text(*store, "a"),
              AllOf(StartsWith("NETWORK_EXCEPTION"), HasSubstr("Timeout")));
  EXPECT_THAT(server.requests(2), SizeIs(2));
}

TEST_F(S3StoreTest, CloseInterruptsTransfersAndBackoffs) {
  settings.timeout = settings.first_backoff = Duration::seconds(3600);
  for (const std::string& response : {std::string(), error_reply(503, "SlowDown")}) {
    given({response});
    std::thread caller([this] { EXPECT_THAT(object_text(*store, "a"), EndsWith("is closed")); });
    server.requests(1);
    store->close();
    caller.join();
    EXPECT_THAT(errors_of_all_calls(*store, "a"), Each(EndsWith("is closed")));
    EXPECT_THAT(server.requests(), SizeIs(1));
  }
}

TEST_F(S3StoreTest, RepeatsOnlyTheFailedStepOfAMultipartUpload) {
  given({upload_begun, object_reply(), error_reply(400, "BadDigest"), object_reply(),
         error_reply(200, "InternalError"), http_reply(200, "  "),
         result_reply("CompleteMultipartUpload")});
  EXPECT_EQ(error_text(put_text(*store, "a", "123456789end")), "");
  const std::string second = "PUT /b/p/a?partNumber=2&uploadId=u", last = "POST /b/p/a?uploadId=u";
  ASSERT_THAT(server.request_lines(),
              ElementsAre("POST /b/p/a?uploads=", "PUT /b/p/a?partNumber=1&uploadId=u", second,
                          second, last, last, last));
  EXPECT_THAT(server.requests()[3], EndsWith("\r\n\r\nend"));
  EXPECT_THAT(server.requests()[6],
              HasSubstr("<Part><ETag>&quot;v&quot;</ETag><PartNumber>1</PartNumber></Part>"));
}

TEST_F(S3StoreTest, AbortsAnUploadThatCannotBeCompleted) {
  given({upload_begun, object_reply(), object_reply(), error_reply(200, "InvalidPart")});
  EXPECT_THAT(error_text(put_text(*store, "a", "123456789end")), HasSubstr("InvalidPart"));
  EXPECT_EQ(server.request_lines().back(), "DELETE /b/p/a?uploadId=u");
}

TEST_F(S3StoreTest, RepeatsAConditionalWriteAfterAConflictButNotForAnotherVersion) {
  given({object_reply(), error_reply(409, "ConditionalRequestConflict"), http_reply(412, ""),
         object_reply()});
  EXPECT_FALSE(store->put_if("a", bytes_of("1"), "\"old\"").value());
  const auto is_write = HasSubstr("if-match: \"old\"\r\n");
  EXPECT_THAT(server.requests(),
              ElementsAre(StartsWith("GET"), is_write, is_write, StartsWith("GET")));
}

TEST_F(S3StoreTest, RejectsAnotherRangeThanTheRequestedOne) {
  const std::string range = "Content-Range: bytes 2-4/9\r\n";
  EXPECT_EQ(range_text(given({http_reply(206, "234", range)}), "a", 2, 3), "234");
  for (const std::string& response :
       {object_reply("012"), http_reply(206, "23", range), http_reply(206, "2345", range),
        http_reply(206, "012", "Content-Range: bytes 0-2/9\r\n")})
    EXPECT_THAT(range_text(given({response}), "a", 2, 3), EndsWith("the requested range"));
}

TEST_F(S3StoreTest, ListsAcrossShortAndEmptyPages) {
  given(
      {page_reply({"p/t/", "p/t/c", "p/t/b/"}, "1"), page_reply({}, "2+"), page_reply({"p/t/d"})});
  EXPECT_THAT(listed_keys(*store, {"t/", "t/a"}), ElementsAre("t/b/", "t/c", "t/d"));
  EXPECT_THAT(server.request_lines(),
              ElementsAre(EndsWith("&prefix=p%2Ft%2F&start-after=p%2Ft%2Fa"), HasSubstr("token=1&"),
                          HasSubstr("token=2%2B&")));
}

TEST_F(S3StoreTest, ADefectiveListingIsAnErrorAndNotAShortList) {
  const std::pair<std::string, std::string> cases[] = {
      {page_reply({"p/b", "p/a"}), "does not sort"},
      {page_reply({}, "same"), "next page"},
      {result_reply("ListBucket"), "next page"},
      {page_reply({"other"}), "invalid entry"},
      {http_reply(200, "<ListBucketResult><Contents>"), "is no ListBucketResult"},
      {http_reply(200, std::string(9 << 20, ' ')), "is too large"},
      {http_reply(200, "", "X: " + std::string(70'000, 'x') + "\r\n"), "are too large"}};
  for (const auto& [response, defect] : cases)
    EXPECT_THAT(listed_keys(given({response}), {""}), ElementsAre(HasSubstr(defect)));
}

TEST_F(S3StoreTest, DeletesInBatchesAndChecksTheResultOfEachKey) {
  const auto kept = [](const char* code) {
    return result_reply("Delete", "<Error>" + xml_leaf("Code", code) + "</Error>");
  };
  given({kept("InternalError"), kept("NoSuchKey"), kept("AccessDenied")});
  EXPECT_THAT(error_text(store->remove(ObjectKeys{"a", "b", "c"})),
              StartsWith("INVALID_CONFIG: cannot delete s3://b/p/c: status 200 AccessDenied"));
  EXPECT_THAT(server.requests(),
              ElementsAre(HasSubstr(">p/a<"), HasSubstr(">p/b<"), HasSubstr(">p/c<")));
  EXPECT_THAT(server.requests(), Each(HasSubstr("content-md5: ")));
}

TEST_F(S3StoreTest, AbortsAbandonedUploadsOnAllPages) {
  given({result_reply("ListMultipartUploads",
                      "<Upload><Key>p/a</Key><UploadId>1</UploadId></Upload>"
                      "<IsTruncated>true</IsTruncated><NextKeyMarker>p/a</NextKeyMarker>"
                      "<NextUploadIdMarker>1</NextUploadIdMarker>"),
         result_reply("ListMultipartUploads",
                      "<Upload><Key>p/b</Key><UploadId>2</UploadId></Upload>"),
         error_reply(404, "NoSuchUpload")});
  EXPECT_TRUE(store->abort_uploads("", [](const std::string& key) { return key == "b"; }));
  EXPECT_THAT(server.request_lines(),
              ElementsAre(StartsWith("GET /b?"),
                          AllOf(HasSubstr("key-marker=p%2Fa&"), HasSubstr("upload-id-marker=1&")),
                          "DELETE /b/p/b?uploadId=2"));
}

TEST_F(S3StoreTest, RenewsKeysThatTheStoreRejects) {
  settings.credentials = ContainerRole{server.url() + "/role", "", ""};
  given({http_reply(200, R"({"AccessKeyId": "old", "SecretAccessKey": "s"})"),
         error_reply(400, "ExpiredToken"),
         http_reply(200, R"({"AccessKeyId": "new", "SecretAccessKey": "s"})"), object_reply("1")});
  EXPECT_EQ(object_text(*store, "a"), "1");
  EXPECT_THAT(server.requests().back(), HasSubstr("Credential=new/"));
}

TEST_F(S3StoreTest, ChecksTheCertificateAndItsHostName) {
  const auto fetched = [this](const std::string& keystore, const std::string& ca) {
    const std::string folder = "protocol/security/testdata/";
    TlsSettings tls;
    tls.keystore_location = folder + keystore;
    const WebServer secure({object_reply("1")},
                           TlsContext::make(tls, TlsContext::Side::server).value());
    settings.bucket_url = "https://localhost:" + secure.port;
    settings.ca_file = ca.empty() ? "" : folder + ca;
    return object_text(store.emplace(settings), "a");
  };
  EXPECT_EQ(fetched("broker.pem", "authority.pem"), "1");
  EXPECT_THAT(fetched("broker.pem", ""),
              AllOf(StartsWith("INVALID_CONFIG"), HasSubstr("ca.location")));
  EXPECT_THAT(fetched("other-name.pem", "other-name.pem"), HasSubstr("subject name"));
}

}  // namespace
}  // namespace quokka::test
