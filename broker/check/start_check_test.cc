#include "broker/check/start_check.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include "broker/check/check_report.h"
#include "protocol/base/testing/config_files.h"

#include <filesystem>

namespace quokka {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

class StartCheckTest : public testing::Test {
 protected:
  ~StartCheckTest() override { ::unsetenv("KAFKA_OPTS"); }

  // The text begins in line 3.
  CheckedConfig check(const std::string& text, bool is_start = false) const {
    CommandLine line;
    line.check = !is_start;
    line.properties_path = files_.write("p", "zookeeper.connect=z\nlog.dirs=@/a,@/b\n" + text);
    return check_start(line).config;
  }
  std::vector<std::string> errors(const std::string& text, bool is_start = false) const {
    std::vector<std::string> all;
    for (const ConfigProblem& each : check(text, is_start).problems())
      if (each.is_error()) all.push_back(files_.shortened(each.message));
    return all;
  }
  void write_meta(const std::string& directory, int broker, const std::string& cluster) const {
    files_.write(directory + "/meta.properties",
                 "version=0\nbroker.id=" + std::to_string(broker) + "\ncluster.id=" + cluster);
  }

  ConfigFiles files_;
};

TEST_F(StartCheckTest, ListsAllErrorsInTheOrderOfTheirLines) {
  write_meta("a", 2, "c");
  const std::string text =
      "num.partitions=0\nbroker.id=1\nprocess.roles=broker\nlog.retention.ms=0\nlog.roll.ms=0\n"
      "super.users=bob\nauthorizer.class.name=a.B\nlisteners=PLAINTEXT://:1,SSL://:2\n"
      "listener.name.ssl.ssl.keystore.location=@/absent\nzookeeper.connect=z:port\n"
      "zookeeper.set.acl=true\n";
  std::vector<std::string> places;
  for (const std::string& each : errors(text)) places.push_back(each.substr(0, each.find(':')));
  std::vector<std::string> expected;
  for (const int line : {3, 4, 5, 6, 7, 8, 9, 11, 12, 13})
    expected.push_back("@/p, line " + std::to_string(line));
  EXPECT_EQ(places, expected) << testing::PrintToString(errors(text));
  EXPECT_EQ(errors(text, true), errors(text)) << "a refused start lists the same errors";
}

TEST_F(StartCheckTest, RecordsNeedTheirOwnPasswordIfTheBrokerHasSecurity) {
  const std::string on = "quokka.admin.records.enable=TRUE \n";
  const std::string acls = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n";
  const std::string password = "quokka.admin.records.password=hunter2\n";
  EXPECT_THAT(errors(on), IsEmpty());
  EXPECT_THAT(errors(acls), IsEmpty());
  EXPECT_THAT(errors(on + acls + password), IsEmpty());
  EXPECT_THAT(errors(on + acls + "quokka.admin.port=-1\n"), IsEmpty());
  for (const std::string& security :
       {acls, acls + "quokka.admin.records.password=\n", acls + "quokka.admin.password=a\n",
        std::string("listeners=PLAINTEXT://:1,SSL://:2\n"),
        std::string("listeners=PLAINTEXT://:1,SASL_PLAINTEXT://:2\n")})
    EXPECT_THAT(errors(on + security, true),
                testing::Contains(HasSubstr("needs quokka.admin.records.password")))
        << security;
  EXPECT_THAT(errors(on + password + "quokka.admin.password=hunter2\n"),
              ElementsAre(AllOf(HasSubstr("must differ"), testing::Not(HasSubstr("hunter2")))));
}

TEST_F(StartCheckTest, TieredStorageNeedsAStoreThatPassesTheProbe) {
  const std::string on = "remote.log.storage.system.enable=true\n";
  const std::string url = "quokka.remote.storage.url=file://@/store\n";
  EXPECT_THAT(errors(on), ElementsAre(HasSubstr("needs quokka.remote.storage.url")));
  EXPECT_THAT(errors(on + "remote.log.storage.manager.class.name=a.B\n"),
              ElementsAre(HasSubstr("Java plugins")));
  EXPECT_THAT(errors(on + url), ElementsAre(HasSubstr("@/store")));
  EXPECT_THAT(errors(on + url, true), IsEmpty()) << "a broker starts while its store is down";
  EXPECT_THAT(check_report(check(url), "p"), HasSubstr("no effect without remote.log.storage"));

  const std::filesystem::path marker = files_.write("store/store.json", "damaged");
  EXPECT_THAT(errors(on + url), ElementsAre(HasSubstr("store.json")));
  std::filesystem::remove(marker);
  const std::filesystem::path obstacle = files_.write("store/probes", "a file in a folder's place");
  EXPECT_THAT(errors(on + url), ElementsAre(HasSubstr("cannot write")));
  std::filesystem::remove(obstacle);
  EXPECT_THAT(errors(on + url), IsEmpty());
  EXPECT_TRUE(std::filesystem::is_empty(marker.parent_path()));
}

TEST_F(StartCheckTest, TheRecordsPasswordMayComeFromAProvider) {
  files_.write("secrets", "records=hunter2\n");
  const std::string text =
      "config.providers=file\n"
      "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n"
      "quokka.admin.records.enable=true\nquokka.admin.password=hunter2\n"
      "quokka.admin.records.password=";
  EXPECT_THAT(errors(text + "${file:@/secrets:records}"), ElementsAre(HasSubstr("must differ")));
  EXPECT_THAT(errors(text + "${file:@/secrets:typo}"), testing::SizeIs(1));
}

TEST_F(StartCheckTest, WarnsOfRecordsThatOtherMachinesCanReadWithoutAPassword) {
  const auto warns = [&](const std::string& text) {
    return std::ranges::any_of(
        check("quokka.admin.records.enable=true\n" + text).problems(),
        [](const ConfigProblem& each) { return each.message.contains("shows the records"); });
  };
  EXPECT_FALSE(warns(""));
  EXPECT_TRUE(warns("quokka.admin.host=0.0.0.0\nquokka.admin.records.password=\n"));
  EXPECT_FALSE(warns("quokka.admin.host=0.0.0.0\nquokka.admin.records.password=a\n"));
}

TEST_F(StartCheckTest, OneMistakeCausesOneError) {
  const std::string tls = "listeners=PLAINTEXT://:1,SSL://:2\nssl.keystore.location=@/absent\n";
  for (const std::string& text : {
           std::string("broker.id=one\nbroker.id.generation.enable=false"),
           std::string("broker.id=2000\nreserved.broker.max.id=3k"),
           std::string("max.connections.per.ip=0\nmax.connections.per.ip.overrides=host"),
           std::string("listeners=A://:1\nadvertised.listeners=A://h:1"),
           std::string("log.dirs=@/a,@/a"),
           tls + "security.inter.broker.protocol=SSL",
           tls + "ssl.keystore.password=${env:UNSET}",
           tls + "ssl.keystore.type=PKCS11",
       })
    EXPECT_THAT(errors(text), testing::SizeIs(1)) << text;

  ::setenv("KAFKA_OPTS", files_.expanded("-Djava.security.auth.login.config=@/absent").c_str(), 1);
  EXPECT_THAT(errors("listeners=PLAINTEXT://:1,SASL_PLAINTEXT://:2\nzookeeper.set.acl=true"),
              ElementsAre(HasSubstr("java.security.auth.login.config")));
}

TEST_F(StartCheckTest, TellsTheTwoListsOfListenersApart) {
  EXPECT_THAT(errors("listeners=PLAINTEXT://:1\nadvertised.listeners=PLAINTEXT://h"),
              ElementsAre(StartsWith("@/p, line 4: ")));
  EXPECT_THAT(errors("listeners=A://:1\nadvertised.listeners=PLAINTEXT://h"),
              ElementsAre(StartsWith("@/p, line 3: "), StartsWith("@/p, line 4: ")));
}

TEST_F(StartCheckTest, ComparesTheMetaPropertiesOfAllDirectories) {
  write_meta("a", 2, "c");
  write_meta("b", 2, "c");
  EXPECT_THAT(errors("broker.id=2"), IsEmpty());
  EXPECT_THAT(errors("broker.id=1"), ElementsAre(HasSubstr("has broker.id 2")));
  write_meta("b", 3, "d");
  EXPECT_THAT(errors(""), ElementsAre(HasSubstr("cluster.id d"), HasSubstr("broker.id 3")));
  files_.write("b/meta.properties", "version=1\nnode.id=2");
  EXPECT_THAT(errors(""), ElementsAre(HasSubstr("KRaft")));
  std::filesystem::create_directory_symlink("a", files_.directory() + "/link");
  EXPECT_THAT(errors("log.dirs=@/a,@/link,@/p/x"),
              ElementsAre(HasSubstr("one directory twice"), HasSubstr("@/p is not a directory")));
}

TEST_F(StartCheckTest, FindsFilesThatTheUserCannotWrite) {
  namespace fs = std::filesystem;
  const std::string segment = files_.write("a/t-0/00000000000000000000.log", "");
  files_.write("p", "");
  for (const char* name : {"", "/p", "/a", "/a/t-0"})
    fs::permissions(files_.directory() + name, fs::perms::all);
  fs::permissions(segment, fs::perms::owner_read | fs::perms::others_read);
  fs::create_directory(files_.directory() + "/b");
  fs::permissions(files_.directory() + "/b", fs::perms::owner_exec | fs::perms::owner_read);
  // No permission binds root.
  const uid_t user = ::geteuid();
  ASSERT_EQ(::seteuid(user == 0 ? 65534 : user), 0);
  const std::vector<std::string> found = errors("broker.id=1");
  const std::vector<std::string> at_start = errors("broker.id=1", true);
  ASSERT_EQ(::seteuid(user), 0);
  EXPECT_THAT(found, ElementsAre(HasSubstr("cannot read and write @/a/t-0/0000"),
                                 HasSubstr("cannot read and write @/b")));
  EXPECT_THAT(at_start, IsEmpty()) << "a broker starts without a directory that has failed";
}

TEST_F(StartCheckTest, ReportsFactsAsJsonAndCreatesNothing) {
  EXPECT_EQ(
      files_.shortened(check_report_json(check(
          "node.id=4\ninter.broker.protocol.version=3.5 \nadvertised.listeners=PLAINTEXT://h:1"))),
      R"({"problems":[],"broker_id":4,"log_dirs":["@/a","@/b"],"zookeeper_connect":"z",)"
      R"("inter_broker_protocol_version":"3.5","listeners":["PLAINTEXT://:9092"],)"
      R"("advertised_listeners":["PLAINTEXT://h:1"],"inter_broker_listener":"PLAINTEXT"})"
      "\n");
  EXPECT_FALSE(std::filesystem::exists(files_.directory() + "/a"));
  EXPECT_THAT(check_report_json(check("broker.id=x\nlisteners=y\nssl.key.password=hunter2 # old\n"
                                      "MIIEvQIBADANBgkqhkiG9w0Bhunter2")),
              AllOf(StartsWith(R"({"problems":[{"severity":"error","key":"broker.id","message":")"),
                    HasSubstr(R"("broker_id":null)"), HasSubstr(R"("listeners":null)"),
                    Not(HasSubstr("hunter2"))));
}

TEST_F(StartCheckTest, WarnsOfACommentInAValue) {
  for (const char* text : {"log.dirs=@/data # fast disk", "zookeeper.connect=z/kafka\t# prod",
                           "broker.rack=a # b", "super.users=User:a # admin"})
    EXPECT_THAT(files_.shortened(check_report(check(text), "p")),
                AllOf(HasSubstr("warning: @/p, line 3: the comment in "), HasSubstr("no errors")));
  EXPECT_EQ(check_report(check("broker.rack=a#1"), "p"), "p has no errors and no warnings.\n");
  EXPECT_THAT(errors("listeners=PLAINTEXT://:1 # clients"),
              ElementsAre(HasSubstr("a comment needs a line of its own")));
}

TEST_F(StartCheckTest, StrictModeReportsEveryUnknownKey) {
  EXPECT_THAT(errors("quokka.strict.config=true\nfirst=1\nsecond=2"), testing::SizeIs(2));
}

}  // namespace
}  // namespace quokka
