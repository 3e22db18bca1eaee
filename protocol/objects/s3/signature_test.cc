#include "protocol/objects/s3/signature.h"

#include <gtest/gtest.h>

namespace quokka::test {
namespace {

// The listing example of Amazon's S3 reference. No request is sent.
TEST(S3Signature, MatchesAmazonsExample) {
  PooledRequest request;
  request.url = "https://examplebucket.s3.amazonaws.com/?" +
                encoded_query({{"prefix", "J"}, {"max-keys", "2"}});
  const AwsKeys keys{"EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  sign_s3_request(request, keys, "us-east-1", WallTime{1'369'353'600'000});
  EXPECT_EQ(request.headers["authorization"],
            "AWS4-HMAC-SHA256 Credential=EXAMPLE/20130524/us-east-1/s3/aws4_request, "
            "SignedHeaders=host;x-amz-content-sha256;x-amz-date, "
            "Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST(S3Signature, EncodesAllButUnreservedCharacters) {
  EXPECT_EQ(encoded_path("a b/+-._~ä"), "a%20b/%2B-._~%C3%A4");
  EXPECT_EQ(encoded_query({{"uploads", ""}, {"prefix", "a/=&"}}), "prefix=a%2F%3D%26&uploads=");
}

}  // namespace
}  // namespace quokka::test
