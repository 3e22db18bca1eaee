#include "broker/security/access_rules.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace quokka {
namespace {

constexpr Subject kAlice{"User:alice", "10.0.0.1"};

AccessRule allow(std::string principal, Operation operation, std::string host = "*") {
  return {std::move(principal), std::move(host), operation, Permission::allow};
}
AccessRule deny(std::string principal, Operation operation, std::string host = "*") {
  return {std::move(principal), std::move(host), operation, Permission::deny};
}
ResourcePattern topic(std::string name, PatternKind kind = PatternKind::literal) {
  return {ResourceType::topic, kind, std::move(name)};
}

using Given = std::vector<std::pair<ResourcePattern, std::vector<AccessRule>>>;

AccessRules rules_of(const Given& given) {
  AccessRules rules;
  for (const auto& [resource, of_resource] : given) rules.set(resource, of_resource);
  rules.seal();
  return rules;
}

Verdict judge(const AccessRules& rules, Operation operation, std::string_view name,
              const Subject& subject = kAlice) {
  return rules.judge(subject, operation, ResourceType::topic, name);
}

TEST(AccessRules, WithoutRulesForAResourceTheSettingDecides) {
  const AccessRules rules = rules_of({{topic("orders"), {allow("User:bob", Operation::read)}}});
  EXPECT_EQ(judge(rules, Operation::read, "other"), Verdict::no_rules);
  EXPECT_EQ(judge(rules, Operation::read, "orders"), Verdict::no_rule);
}

TEST(AccessRules, DenyCountsBeforeAllow) {
  const AccessRules rules = rules_of(
      {{topic("orders"),
        {allow("User:alice", Operation::all), deny("User:*", Operation::write, "10.0.0.1")}}});
  EXPECT_EQ(judge(rules, Operation::read, "orders"), Verdict::allowed);
  EXPECT_EQ(judge(rules, Operation::write, "orders"), Verdict::denied);
  EXPECT_EQ(judge(rules, Operation::write, "orders", {"User:alice", "10.0.0.2"}), Verdict::allowed);
}

TEST(AccessRules, MoreRightsIncludeDescribe) {
  for (const Operation operation :
       {Operation::read, Operation::write, Operation::remove, Operation::alter}) {
    const AccessRules rules = rules_of({{topic("orders"), {allow("User:alice", operation)}}});
    EXPECT_EQ(judge(rules, Operation::describe, "orders"), Verdict::allowed);
    EXPECT_EQ(judge(rules, Operation::describe_configs, "orders"), Verdict::no_rule);
  }
  const AccessRules rules =
      rules_of({{topic("orders"), {allow("User:alice", Operation::alter_configs)}}});
  EXPECT_EQ(judge(rules, Operation::describe_configs, "orders"), Verdict::allowed);
  EXPECT_EQ(judge(rules, Operation::describe, "orders"), Verdict::no_rule);
}

TEST(AccessRules, AllPrefixesOfANameCount) {
  const AccessRules rules =
      rules_of({{topic("a", PatternKind::prefixed), {allow("User:alice", Operation::read)}},
                {topic("abc", PatternKind::prefixed), {allow("User:alice", Operation::write)}},
                {topic("abd", PatternKind::prefixed), {deny("User:alice", Operation::read)}},
                {topic("b", PatternKind::prefixed), {deny("User:alice", Operation::all)}}});
  EXPECT_EQ(judge(rules, Operation::read, "abcd"), Verdict::allowed);
  EXPECT_EQ(judge(rules, Operation::write, "abcd"), Verdict::allowed);
  EXPECT_EQ(judge(rules, Operation::write, "abx"), Verdict::no_rule);
  EXPECT_EQ(judge(rules, Operation::read, "abd"), Verdict::denied);
  EXPECT_EQ(judge(rules, Operation::read, "c"), Verdict::no_rules);
}

TEST(AccessRules, RulesOfAResourceAreReplaced) {
  AccessRules rules = rules_of({{topic("orders"), {allow("User:alice", Operation::read)}}});
  EXPECT_EQ(rules.of(topic("orders")),
            std::vector<AccessRule>{allow("User:alice", Operation::read)});
  AccessRules next = rules;
  next.set(topic("orders"), {});
  next.seal();
  EXPECT_EQ(judge(next, Operation::read, "orders"), Verdict::no_rules);
  EXPECT_EQ(judge(rules, Operation::read, "orders"), Verdict::allowed);
}

TEST(AccessRules, SomewhereMeansAResourceThatNoOtherRuleDenies) {
  const auto somewhere = [](const Given& given) {
    return rules_of(given).allows_somewhere(kAlice, Operation::write, ResourceType::topic);
  };
  const AccessRule yes = allow("User:alice", Operation::write),
                   no = deny("User:alice", Operation::write);
  EXPECT_FALSE(somewhere({}));
  EXPECT_TRUE(somewhere({{topic("orders"), {yes}}}));
  EXPECT_FALSE(somewhere({{topic("orders"), {yes, no}}}));
  EXPECT_FALSE(somewhere({{topic("orders"), {yes}}, {topic("or", PatternKind::prefixed), {no}}}));
  EXPECT_TRUE(somewhere({{topic("or", PatternKind::prefixed), {yes}}, {topic("orders"), {no}}}));
  EXPECT_FALSE(somewhere({{topic("orders"), {yes}}, {topic("*"), {no}}}));
  EXPECT_TRUE(
      somewhere({{topic("*"), {allow("User:*", Operation::all)}}, {topic("orders"), {no}}}));
}

// The reference implementation, which scans every ACL as Kafka does.
Verdict judge_slowly(const Given& given, const Subject& subject, Operation operation,
                     std::string_view name) {
  bool any = false, allowed = false, denied = false;
  const std::vector<Operation> enough =
      operation == Operation::describe
          ? std::vector{Operation::describe, Operation::read, Operation::write, Operation::remove,
                        Operation::alter}
          : std::vector{operation};
  for (const auto& [resource, rules] : given) {
    const bool matches = resource.kind == PatternKind::prefixed
                             ? name.starts_with(resource.name)
                             : resource.name == name || resource.name == "*";
    if (!matches) continue;
    any = true;
    for (const AccessRule& rule : rules) {
      if (rule.principal != subject.principal && rule.principal != "User:*") continue;
      if (rule.host != subject.host && rule.host != "*") continue;
      const bool is_named = rule.operation == operation || rule.operation == Operation::all;
      if (rule.permission == Permission::deny) denied = denied || is_named;
      if (rule.permission == Permission::allow)
        allowed = allowed || is_named ||
                  std::find(enough.begin(), enough.end(), rule.operation) != enough.end();
    }
  }
  return !any      ? Verdict::no_rules
         : denied  ? Verdict::denied
         : allowed ? Verdict::allowed
                   : Verdict::no_rule;
}

TEST(AccessRules, AnyRulesAreJudgedAsWhenEachIsLookedAt) {
  std::mt19937 random(20261223);
  const auto pick = [&random](const auto& from) { return from[random() % from.size()]; };
  const std::vector<std::string> names = {"*", "a", "ab", "abc", "abd", "b", "ba", "bab"},
                                 principals = {"User:alice", "User:bob", "User:*"},
                                 hosts = {"*", "10.0.0.1", "10.0.0.2"};
  const std::vector<Operation> operations = {Operation::all, Operation::read, Operation::write,
                                             Operation::describe, Operation::create};
  for (int round = 0; round < 2000; ++round) {
    std::map<ResourcePattern, std::vector<AccessRule>> by_resource;
    for (auto i = random() % 6; i > 0; --i)
      by_resource[topic(pick(names),
                        random() % 2 == 0 ? PatternKind::literal : PatternKind::prefixed)]
          .push_back({pick(principals), pick(hosts), pick(operations),
                      random() % 3 == 0 ? Permission::deny : Permission::allow});
    const Given given(by_resource.begin(), by_resource.end());
    const AccessRules rules = rules_of(given);
    for (const std::string& name : names)
      for (const Operation operation :
           {Operation::read, Operation::write, Operation::describe, Operation::create})
        ASSERT_EQ(judge(rules, operation, name), judge_slowly(given, kAlice, operation, name))
            << "round " << round << ", topic " << name;
  }
}

}  // namespace
}  // namespace quokka
