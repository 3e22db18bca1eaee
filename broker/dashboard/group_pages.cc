#include "broker/dashboard/group_pages.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/dashboard/page_format.h"
#include "broker/insight/lag_monitor.h"
#include "broker/queues/diagnosis/queue_inspector.h"

namespace quokka {
namespace group_pages {
namespace {

namespace json = boost::json;

// The fields that both pages have.
json::object summary_of(const GroupLag& group) {
  return {{"group", group.group},
          {"is_share", group.is_share},
          {"state", group.state},
          {"protocol", group.protocol},
          {"coordinator",
           group.coordinator.value < 0 ? json::value() : json::value(group.coordinator.value)},
          {"lag", json::value_from(group.records())},
          {"lag_seconds", json::value_from(group.seconds())},
          {"is_incomplete", group.is_incomplete()},
          {"incomplete_reason", group.incomplete_reason},
          {"is_stale", group.is_stale}};
}

json::object row_of(const GroupLag& group) {
  json::array topics;
  for (const TopicLag& each : group.topics)
    topics.push_back(json::object{{"topic", each.topic},
                                  {"lag", json::value_from(each.records)},
                                  {"lag_seconds", json::value_from(each.seconds)},
                                  {"is_incomplete", each.is_incomplete},
                                  {"unknown_partitions", each.unknown_partitions}});
  json::object row = summary_of(group);
  row["members"] = group.state == kUnknownGroupState ? json::value() : json::value(group.members);
  row["topics"] = std::move(topics);
  return row;
}

json::array members_of(const GroupSnapshot& group, size_t rows_max) {
  json::array rows;
  for (const GroupSnapshot::Member& member : group.members) {
    if (rows.size() == rows_max) break;
    json::array assignment;
    for (const auto& [topic, indexes] : member.assignment) {
      std::vector<int32_t> numbers;
      for (const PartitionIndex each : indexes) numbers.push_back(each.value);
      std::ranges::sort(numbers);
      assignment.push_back(json::object{
          {"topic", topic}, {"partitions", json::array(numbers.begin(), numbers.end())}});
    }
    rows.push_back(json::object{{"member_id", member.id},
                                {"instance_id", json::value_from(member.instance_id)},
                                {"client_id", member.client_id},
                                {"host", member.host},
                                {"assignment", std::move(assignment)}});
  }
  return rows;
}

std::vector<const ReadPosition*> worst_positions(const MeasuredGroup& group, size_t rows_max) {
  std::vector<const ReadPosition*> ordered;
  for (const ReadPosition& each : group.positions) ordered.push_back(&each);
  std::ranges::stable_sort(ordered, {}, [](const ReadPosition* each) {
    return std::make_pair(!is_incomplete(*each), -unread_count(*each).value_or(0));
  });
  ordered.resize(std::min(ordered.size(), rows_max));
  return ordered;
}

// The figures of a partition whose leader did not report them are null.
json::array share_partitions_of(const MeasuredGroup& group, const ShareFiguresByPartition& figures,
                                size_t rows_max) {
  std::map<TopicPartition, size_t> members;
  for (const GroupSnapshot::Member& member : group.snapshot.members)
    for (const auto& [topic, indexes] : member.assignment)
      for (const PartitionIndex each : indexes) ++members[{topic, each}];
  json::array rows;
  for (const ReadPosition* each : worst_positions(group, rows_max)) {
    json::object row{
        {"topic", each->partition.topic},
        {"partition", each->partition.partition.value},
        {"members", members[each->partition]},
        {"start_offset",
         each->committed.value < 0 ? json::value() : json::value(each->committed.value)},
        {"log_end", each->end ? json::value(each->end->value) : json::value()},
        {"lag", json::value_from(unread_count(*each))},
        {"lag_seconds", json::value_from(each->seconds)},
        {"is_incomplete", is_incomplete(*each) || !group.snapshot.failure.empty()}};
    const auto found = figures.find(each->partition);
    for (const auto& [key, field] : kShareFigureNames)
      row[key] = found == figures.end() ? json::value() : json::value(found->second.*field);
    rows.push_back(std::move(row));
  }
  return rows;
}

json::array partitions_of(const MeasuredGroup& group, size_t rows_max) {
  std::map<TopicPartition, const std::string*> owners;
  for (const GroupSnapshot::Member& member : group.snapshot.members)
    for (const auto& [topic, indexes] : member.assignment)
      for (const PartitionIndex each : indexes) owners[{topic, each}] = &member.id;
  json::array rows;
  for (const ReadPosition* each : worst_positions(group, rows_max)) {
    const auto owner = owners.find(each->partition);
    rows.push_back(json::object{
        {"topic", each->partition.topic},
        {"partition", each->partition.partition.value},
        {"member_id", owner == owners.end() ? json::value() : json::value(*owner->second)},
        {"committed",
         each->committed.value < 0 ? json::value() : json::value(each->committed.value)},
        {"log_end", each->end ? json::value(each->end->value) : json::value()},
        {"lag", json::value_from(unread_count(*each))},
        {"lag_seconds", json::value_from(each->seconds)},
        {"is_incomplete", is_incomplete(*each) || !group.snapshot.failure.empty()}});
  }
  return rows;
}

json::value rebalances_of(const GroupSnapshot& group) {
  if (!group.rebalances) return nullptr;
  json::array rows;
  for (auto at = group.rebalances->rbegin(); at != group.rebalances->rend(); ++at)
    rows.push_back(json::object{{"at_ms", at->began.ms}, {"cause", at->cause}});
  return rows;
}

AdminAnswer all_groups(LagMonitor& lags) {
  const auto late = std::make_shared<LateAnswer>();
  lags.groups([late](const LagReport& report, Duration age) {
    json::array rows;
    for (const GroupLag& each : report.groups) rows.push_back(row_of(each));
    const json::object page{{"groups", std::move(rows)},
                            {"age_ms", age.to_millis()},
                            {"is_incomplete", !report.incomplete_reason.empty()},
                            {"incomplete_reason", report.incomplete_reason}};
    late->set(json_page(json::serialize(page) + "\n"));
  });
  return {.body = "", .late = late};
}

AdminAnswer one_group(LagMonitor& lags, QueueInspector& queues, const std::string& query) {
  PageQuery parameters(query);
  const std::optional<std::string> name = parameters.text("group");
  if (!name) return error_page(400, "Name the group, percent-encoded: /api/group?group=billing");
  const auto late = std::make_shared<LateAnswer>();
  lags.group(*name, [late, &queues, rows = parameters.limit()](const MeasuredGroup* group,
                                                               const std::string& reason) {
    if (group != nullptr && group->snapshot.share)
      return queues.figures(
          *group, [late, rows, measured = *group](const ShareFiguresByPartition& figures) {
            late->set(json_page(group_page_json(measured, rows, figures)));
          });
    if (group != nullptr) return late->set(json_page(group_page_json(*group, rows)));
    late->set(reason.empty() ? error_page(404, "There is no group of that name.")
                             : error_page(503, reason));
  });
  return {.body = "", .late = late};
}

}  // namespace
}  // namespace group_pages

std::string group_page_json(const MeasuredGroup& group, size_t rows_max,
                            const ShareFiguresByPartition& figures) {
  boost::json::object page = group_pages::summary_of(sum_up_lag(group));
  page["type"] = group.snapshot.share                  ? "share"
                 : group.snapshot.is_consumer_protocol ? "consumer"
                                                       : "classic";
  page["members"] = group_pages::members_of(group.snapshot, rows_max);
  page["members_total"] = group.snapshot.members.size();
  page["partitions"] = group.snapshot.share
                           ? group_pages::share_partitions_of(group, figures, rows_max)
                           : group_pages::partitions_of(group, rows_max);
  page["partitions_total"] = group.positions.size();
  page["rebalances"] = group_pages::rebalances_of(group.snapshot);
  return boost::json::serialize(page);
}

void add_group_pages(std::map<std::string, AdminEndpoint::Page>& pages, LagMonitor& lags,
                     QueueInspector& queues) {
  pages["/api/groups"] = [&lags](const std::string&) { return group_pages::all_groups(lags); };
  pages["/api/group"] = [&lags, &queues](const std::string& query) {
    return group_pages::one_group(lags, queues, query);
  };
}

}  // namespace quokka
