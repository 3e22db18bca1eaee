#include "broker/security/access_token.h"

#include <gtest/gtest.h>

#include "broker/security/testing/token_issuer_for_test.h"

namespace quokka::test {
namespace {

constexpr WallTime kNow{1'700'000'000'000};

// The examples of RFC 7515, appendices A.2 and A.3.
constexpr const char* kRfcKeys =
    R"({"keys":[
  {"kty":"RSA","e":"AQAB","n":")"
    "ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-4qPCJrcS2mJPMEzP1"
    "Pt0Bm4d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-bSf63kpa"
    "SHSXndS5z5rexMdbBYUsLA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9kG4"
    "LT6_I5IhlJH7aGhyxXFvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb54h4FRWyuXpoQ"
    R"("},
  {"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
   "y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]})";
const std::string kRfcClaims =
    "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlf"
    "Q";
const std::string kRsaToken =
    "eyJhbGciOiJSUzI1NiJ9." + kRfcClaims +
    ".cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0Qc_lF5YKt_"
    "O8W2Fp5jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4"
    "BAynRFdiuB--f_nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--"
    "xi12jzDwusC-eOkHWEsqtFZESc6BfI7noOPqvhJ1"
    "phCnvWh6IeYI2w9QOYEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0igcN_IoypGlUPQGe77Rw";
const std::string kCurveToken =
    "eyJhbGciOiJFUzI1NiJ9." + kRfcClaims +
    ".DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q";

TEST(AccessToken, TheSignaturesInTheExamplesOfTheStandardAreValid) {
  const auto keys = WebKeys::parse(kRfcKeys);
  ASSERT_TRUE(keys) << keys.error().message;
  TokenRules rules;
  rules.subject_claim = "iss";
  for (const std::string& token : {kRsaToken, kCurveToken}) {
    // Claims are checked after the signature. The examples lack one that Kafka requires.
    EXPECT_EQ(check_token(token, **keys, rules, {1'300'000'000'000}).error().message,
              "the token does not say when it was issued (iat)");
    std::string changed = token;
    changed[token.size() - 10] = changed[token.size() - 10] == 'A' ? 'B' : 'A';
    EXPECT_EQ(check_token(changed, **keys, rules, {1'300'000'000'000}).error().message,
              "the signature of the token is wrong");
  }
}

TEST(AccessToken, EachClaimIsChecked) {
  const TokenIssuer issuer("k1");
  const auto keys = WebKeys::parse(issuer.key_set()).value();
  TokenRules rules;
  rules.issuer = "https://login";
  rules.audiences = {"kafka", "brokers"};
  const std::string good = R"("exp":1700000100,"iss":"https://login","aud":["other","kafka"])";
  const auto problem = [&](const std::string& claims) {
    const auto checked =
        check_token(issuer.sign(R"({"iat":1699999000,)" + claims + "}"), *keys, rules, kNow);
    return checked ? "valid for " + checked->subject : checked.error().message;
  };
  EXPECT_EQ(problem(R"("sub":"alice",)" + good), "valid for alice");
  EXPECT_EQ(problem(R"("sub":"alice","exp":1699999990.5,"iss":"https://login","aud":"brokers")"),
            "valid for alice")
      << "clocks may differ by 30 seconds";
  EXPECT_EQ(problem(R"("sub":"alice","exp":1699999970,"iss":"https://login","aud":"kafka")"),
            "the token has expired");
  EXPECT_EQ(problem(R"("sub":"alice","exp":"soon","iss":"https://login","aud":"kafka")"),
            "the token does not say when it expires (exp)");
  EXPECT_EQ(problem(R"("sub":"alice","exp":1700000100,"iss":"https://elsewhere","aud":"kafka")"),
            "the token has another issuer (iss)");
  EXPECT_EQ(problem(R"("sub":"alice","exp":1700000100,"iss":"https://login","aud":["other"])"),
            "the token is for another audience (aud)");
  EXPECT_EQ(problem(R"("sub":"alice","nbf":1700000031,)" + good),
            "the token is not valid yet (nbf)");
  EXPECT_EQ(problem(R"("sub":" ",)" + good), "the token names no user (sub)");
  EXPECT_EQ(problem(good), "the token names no user (sub)");
}

TEST(AccessToken, OnlyKnownKeysAndAlgorithmsCount) {
  const TokenIssuer issuer("k1"), next("k2"), impostor("k1");
  const auto keys = WebKeys::parse(issuer.key_set()).value();
  const std::string claims = R"({"sub":"alice","iat":1699999000,"exp":1700000100})";
  const auto code = [&](const std::string& token) {
    return check_token(token, *keys, {}, kNow).code();
  };
  EXPECT_EQ(code(issuer.sign(claims)), ErrorCode::NONE);
  EXPECT_EQ(code(issuer.sign(R"({"alg":"RS256"})", claims)), ErrorCode::NONE)
      << "it names no key, so each is tried";
  EXPECT_EQ(code(next.sign(claims)), ErrorCode::UNKNOWN_SERVER_ERROR)
      << "the key may have come since";
  for (const std::string& token :
       {impostor.sign(claims), issuer.sign(R"({"alg":"none"})", claims),
        issuer.sign(R"({"alg":"HS256","kid":"k1"})", claims),
        issuer.sign(R"({"alg":"RS256","kid":"k1","crit":["b64"]})", claims),
        issuer.sign("[]", claims), issuer.sign("claims"), std::string("a.b"), std::string(".."),
        std::string()})
    EXPECT_EQ(code(token), ErrorCode::SASL_AUTHENTICATION_FAILED) << token;
}

TEST(WebKeys, TextsThatAreNoKeySet) {
  for (const char* text : {"", "[]", "{}", R"({"keys":{}})", R"({"keys":[]})",
                           R"({"keys":[1,{"kty":"oct","k":"AAAA"}]})",
                           R"({"keys":[{"kty":"RSA","n":"AQAB","e":"AQAB"}]})",
                           R"({"keys":[{"kty":"EC","crv":"P-256","x":"AQAB","y":"AQAB"}]})"})
    EXPECT_EQ(WebKeys::parse(text).code(), ErrorCode::INVALID_CONFIG) << text;
}

}  // namespace
}  // namespace quokka::test
