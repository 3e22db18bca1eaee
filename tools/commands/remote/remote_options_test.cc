#include "tools/commands/remote/remote_options.h"

#include <gtest/gtest.h>

#include "protocol/base/testing/config_files.h"

namespace quokka {
namespace {

TEST(RemoteOptions, OnlyTheReferencesOfTheStoreMustResolve) {
  const ConfigFiles files;
  const std::string path =
      files.write("server.properties", std::string(kThreeProviders) +
                                           "ssl.key.password=${file:@/absent:key}\n"
                                           "quokka.remote.storage.url=${file:@/store:url}\n");
  const Options options = *Options::parse(remote_usage(RemoteCommand::list), {"--config", path});
  EXPECT_EQ(store_configs(options, "config").code(), ErrorCode::INVALID_CONFIG);
  files.write("store", "url=file:///archive \n");
  EXPECT_EQ(*store_configs(options, "config"), (StoreConfigs{{kStoreUrlKey, "file:///archive"}}));
}

TEST(RemoteOptions, MistakesOfARestoreAreFound) {
  const auto has_mistake = [](std::vector<std::string> words) {
    words.insert(words.end(), {"--url=file:///a", "--bootstrap-server=localhost:1"});
    const Options options = *Options::parse(remote_usage(RemoteCommand::restore), words);
    return remote_mistake(RemoteCommand::restore, options).has_value();
  };
  EXPECT_FALSE(has_mistake({"--topic=a", "--topic=b", "--topic-config=retention.ms=-1"}));
  EXPECT_TRUE(has_mistake({}));
  for (const char* word : {"--all", "--topic=a/b", "--topic-id=x", "--topic-config=x",
                           "--replication-factor=0", "--timeout=-1"})
    EXPECT_TRUE(has_mistake({"--topic=a", word})) << word;
}

}  // namespace
}  // namespace quokka
