#include "protocol/objects/s3/s3_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/testing/config_files.h"
#include "protocol/objects/testing/scripted_http_server.h"
#include "protocol/objects/testing/store_calls.h"

namespace quokka::test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

// The tests see neither the variables nor the home directory of the user who runs them.
class S3SettingsTest : public ::testing::Test {
 protected:
  // The keys lack their prefix.
  Result<S3Settings> parse(const Properties& keys) {
    StoreConfigs configs = {{kStoreUrlKey, "s3://bucket"}};
    for (const auto& [key, value] : keys) configs[std::string(kStoreKeyPrefix) + key] = value;
    return parse_s3_settings(configs, [this](const char* name) {
      return variables.contains(name) ? variables.at(name).c_str() : nullptr;
    });
  }

  // "id/secret/token", with the expiration time if there is one, or the error.
  std::string credentials(Properties keys = {}) {
    keys.insert({{"sts.endpoint", server.url()}, {"credentials.endpoint", server.url()}});
    const Result<S3Settings> settings = parse(keys);
    if (!settings) return error_text(settings);
    HttpPool pool("", settings->timeout);
    const Result<ExpiringKeys> fetched = fetch_aws_keys(settings->credentials, pool);
    if (!fetched) return error_text(fetched);
    const auto& [id, secret, token] = fetched->keys;
    return id + "/" + secret + "/" + token +
           (fetched->expires_at ? " until " + std::to_string(fetched->expires_at->ms) : "");
  }

  void set_key_variables() {
    variables.insert({{"AWS_ACCESS_KEY_ID", "env"},
                      {"AWS_SECRET_ACCESS_KEY", "s\n"},
                      {"AWS_SESSION_TOKEN", "t"}});
  }

  const std::string role_reply = http_reply(200, R"({"AccessKeyId": "role", "SecretAccessKey": "s",
      "Token": "t", "Expiration": "1970-01-01T01:00:00Z"})");
  ConfigFiles home;
  Properties variables = {{"HOME", home.directory()}};
  ScriptedHttpServer server;
};

TEST_F(S3SettingsTest, DerivesTheAddressOfTheBucket) {
  set_key_variables();
  EXPECT_EQ(parse({})->bucket_url, "https://bucket.s3.us-east-1.amazonaws.com");
  EXPECT_EQ(parse({})->prefix, "");
  EXPECT_EQ(parse({{"url", " s3://bucket/a/b/ "}})->prefix, "a/b/");
  variables["AWS_REGION"] = "eu-west-1";
  EXPECT_EQ(parse({{"url", "s3://a.b"}})->bucket_url, "https://s3.eu-west-1.amazonaws.com/a.b");
  EXPECT_EQ(parse({{"region", "cn-north-1"}})->bucket_url,
            "https://bucket.s3.cn-north-1.amazonaws.com.cn");
  variables["AWS_ENDPOINT_URL"] = "http://store.test:9000/";
  EXPECT_EQ(parse({})->bucket_url, "http://store.test:9000/bucket");
  EXPECT_EQ(parse({{"endpoint", "https://s.test"}, {"path.style", "False"}})->bucket_url,
            "https://bucket.s.test");
}

TEST_F(S3SettingsTest, ChoosesFipsAndDualStackEndpoints) {
  variables.insert({{"AWS_WEB_IDENTITY_TOKEN_FILE", "token"}, {"AWS_ROLE_ARN", "role"}});
  const auto urls = [this](const char* region) {
    const Result<S3Settings> settings = parse({{"region", region}});
    if (!settings) return error_text(settings);
    return settings->bucket_url + " " +
           std::get<WebIdentityRole>(settings->credentials).sts_endpoint;
  };
  home.write(".aws/config", "[default]\nuse_fips_endpoint = true");
  EXPECT_EQ(
      urls("us-east-2"),
      "https://bucket.s3-fips.us-east-2.amazonaws.com https://sts-fips.us-east-2.amazonaws.com");
  EXPECT_THAT(urls("us-gov-west-1"), HasSubstr(" https://sts.us-gov-west-1.amazonaws.com"));
  EXPECT_THAT(urls("cn-north-1"), HasSubstr("has no FIPS endpoints"));
  variables["AWS_USE_DUALSTACK_ENDPOINT"] = "true";
  EXPECT_EQ(urls("us-east-2"),
            "https://bucket.s3-fips.dualstack.us-east-2.amazonaws.com "
            "https://sts-fips.us-east-2.api.aws");
  variables["AWS_USE_FIPS_ENDPOINT"] = "false";
  EXPECT_EQ(urls("cn-north-1"),
            "https://bucket.s3.dualstack.cn-north-1.amazonaws.com.cn "
            "https://sts.cn-north-1.api.amazonwebservices.com.cn");
}

TEST_F(S3SettingsTest, TakesTheEndpointFromTheServicesSection) {
  set_key_variables();
  const std::string profile = "[default]\nservices = own\nendpoint_url = http://all.test\n";
  home.write(".aws/config", profile);
  EXPECT_THAT(error_text(parse({})), HasSubstr("[services own]"));
  home.write(".aws/config", profile +
                                "[services own]\ns3 =\n  endpoint_url = http://s3.test\n"
                                "sts =\n  endpoint_url = http://sts.test\n");
  EXPECT_EQ(parse({})->bucket_url, "http://s3.test/bucket");
  variables["AWS_ENDPOINT_URL"] = "http://variable.test";
  EXPECT_EQ(parse({})->bucket_url, "http://variable.test/bucket");
  variables["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"] = "true";
  EXPECT_EQ(parse({})->bucket_url, "https://bucket.s3.us-east-1.amazonaws.com");
}

TEST_F(S3SettingsTest, RequestsEncryptionWithAKmsKey) {
  set_key_variables();
  EXPECT_EQ(parse({})->encryption_headers, HeaderMap());
  EXPECT_EQ(parse({{"sse", "aws:kms"}, {"sse.kms.key.id", "alias/k"}})->encryption_headers,
            (HeaderMap{{"x-amz-server-side-encryption", "aws:kms"},
                       {"x-amz-server-side-encryption-aws-kms-key-id", "alias/k"}}));
}

TEST_F(S3SettingsTest, ErrorsNameTheKeyAndNoSecret) {
  set_key_variables();
  const std::pair<std::string, std::string> wrong[] = {{"url", "s3://id:hunter2@bucket"},
                                                       {"url", "s3://id:hunter2/x@bucket"},
                                                       {"url", "s3://bucket/a?key=hunter2"},
                                                       {"url", "s3://host:9000/bucket"},
                                                       {"url", "s3://bucket/../other"},
                                                       {"url", "s3:///prefix"},
                                                       {"endpoint", "https://id:hunter2@s.test"},
                                                       {"endpoint", "s.test:9000"},
                                                       {"region", "a/b"},
                                                       {"path.style", "yes"},
                                                       {"timeout.ms", "0"},
                                                       {"checksum", "sha1"},
                                                       {"sse", "yes"},
                                                       {"sse.kms.key.id", "without-kms"},
                                                       {"ca.location", home.directory() + "/none"},
                                                       {"credentials", "hunter2"},
                                                       {"secret.access.key", "hunter2"},
                                                       {"access.key.id", "id"},
                                                       {"profile", "none"}};
  for (const auto& [key, value] : wrong)
    EXPECT_THAT(error_text(parse({{key, value}})),
                AllOf(HasSubstr("INVALID_CONFIG"), HasSubstr("quokka.remote.storage." + key),
                      Not(HasSubstr("hunter2"))))
        << value;
}

TEST_F(S3SettingsTest, ConfigsPrecedeVariablesAndVariablesPrecedeFiles) {
  home.write(".aws/config", "[default]\naws_access_key_id=config\naws_secret_access_key=s");
  EXPECT_EQ(credentials(), "config/s/");
  home.write(".aws/credentials", "[default]\naws_access_key_id=file\naws_secret_access_key=s");
  EXPECT_EQ(credentials(), "file/s/");
  set_key_variables();
  EXPECT_EQ(credentials(), "env/s/t");
  EXPECT_EQ(credentials({{"profile", "default"}}), "file/s/");
  EXPECT_EQ(credentials({{"access.key.id", "key"}, {"secret.access.key", "k"}}), "key/k/");
}

TEST_F(S3SettingsTest, ReadsProfilesAsEditorsSaveThem) {
  variables["AWS_PROFILE"] = "prod";
  variables["AWS_SHARED_CREDENTIALS_FILE"] = "~/keys";
  home.write("keys",
             "\xEF\xBB\xBF[ prod ] ; ours\r\n\r\n  AWS_ACCESS_KEY_ID = id # rotated\r\n"
             "\taws_secret_access_key\t=a#b=  \r\n#aws_session_token=old\r\n"
             "[other]\r\naws_session_token=other\r\n");
  home.write(".aws/config", "[profile  prod]\ns3 =\n  role_arn = nested\nregion = eu-north-1\n");
  EXPECT_EQ(credentials(), "id/a#b=/");
  EXPECT_EQ(parse({})->region, "eu-north-1");
}

TEST_F(S3SettingsTest, RejectsUnsupportedProfiles) {
  for (const std::string entry : {"role_arn", "credential_process", "sso_session"}) {
    home.write(".aws/config", "[default]\n" + entry + "=x\n");
    EXPECT_THAT(credentials(), HasSubstr(entry + " in the profile default is not supported"));
  }
}

TEST_F(S3SettingsTest, UsesNoRoleUnlessTheConfigAsksForIt) {
  variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = server.url();
  variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = server.url();
  EXPECT_THAT(credentials(), HasSubstr("there are no credentials"));
  EXPECT_EQ(server.connections(), 0);
}

TEST_F(S3SettingsTest, ExchangesAWebIdentityToken) {
  variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = home.directory() + "/token";
  EXPECT_THAT(credentials(), HasSubstr("AWS_ROLE_ARN must be set"));
  variables["AWS_ROLE_ARN"] = "arn:role/q";
  EXPECT_THAT(credentials(), HasSubstr("/token: No such file"));
  home.write("token", "a.jwt\n");
  server.respond({http_reply(200,
                             "<R><AssumeRoleWithWebIdentityResult><Credentials>"
                             "<AccessKeyId>web</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
                             "<SessionToken>t</SessionToken>"
                             "<Expiration>1970-01-01T00:01:00.5Z</Expiration>"
                             "</Credentials></AssumeRoleWithWebIdentityResult></R>")});
  EXPECT_EQ(credentials(), "web/s/t until 60000");
  EXPECT_THAT(
      server.requests().at(0),
      ::testing::EndsWith("\r\n\r\nAction=AssumeRoleWithWebIdentity&RoleArn=arn%3Arole%2Fq"
                          "&RoleSessionName=quokka&Version=2011-06-15&WebIdentityToken=a.jwt"));
  server.respond({http_reply(400,
                             "<ErrorResponse><Error><Code>InvalidIdentityToken</Code>"
                             "<Message>Bad a.jwt</Message></Error></ErrorResponse>")});
  EXPECT_EQ(credentials(),
            "INVALID_CONFIG: no credentials from STS for the role arn:role/q: status 400 "
            "InvalidIdentityToken (Bad [hidden])");
}

TEST_F(S3SettingsTest, FetchesTheRoleOfAContainer) {
  const Properties keys = {{"credentials", "container"}};
  variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = home.write("token", "pod\n");
  server.respond({role_reply, http_reply(200, "[]"), http_reply(200, R"({"AccessKeyId": 1})")});
  EXPECT_EQ(credentials(keys), "role/s/t until 3600000");
  EXPECT_THAT(server.requests().at(0), HasSubstr("authorization: pod\r\n"));
  EXPECT_THAT(credentials(keys), HasSubstr("not a JSON object"));
  EXPECT_THAT(credentials(keys), HasSubstr("contains no keys"));
  home.write("token", "two\nlines");
  EXPECT_THAT(credentials(keys), HasSubstr("control character"));
}

TEST_F(S3SettingsTest, FetchesTheRoleOfAnInstanceWithASessionToken) {
  server.respond({http_reply(200, "session"), http_reply(200, "broker\n"), role_reply});
  EXPECT_EQ(credentials({{"credentials", "instance"}}), "role/s/t until 3600000");
  EXPECT_THAT(
      server.request_lines(),
      ElementsAre("PUT /latest/api/token", "GET /latest/meta-data/iam/security-credentials/",
                  "GET /latest/meta-data/iam/security-credentials/broker"));
  EXPECT_THAT(server.requests().at(2), HasSubstr("x-aws-ec2-metadata-token: session\r\n"));
}

}  // namespace
}  // namespace quokka::test
