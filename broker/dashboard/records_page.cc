#include "broker/dashboard/records_page.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/dashboard/cluster_security.h"
#include "broker/dashboard/page_format.h"
#include "broker/dashboard/record_selection.h"
#include "coord/causes/cluster_summary.h"
#include "coord/znodes/config.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

namespace json = boost::json;

struct RecordsQuery {
  TopicPartition partition;
  BrokerId leader;
  std::optional<int64_t> offset, time_ms, before;
  size_t limit = 0;
};

json::value shown_bytes_json(const std::optional<ShownBytes>& field) {
  if (!field) return nullptr;
  return json::object{{"base64", to_base64(bytes_of(field->head))}, {"size", field->size}};
}

json::object shown_record_json(const ShownRecord& record) {
  json::array headers;
  for (const auto& [key, value] : record.headers)
    headers.push_back(
        json::object{{"key", shown_bytes_json(key)}, {"value", shown_bytes_json(value)}});
  json::object shown{{"offset", record.offset.value},
                     {"timestamp_ms", nullptr},
                     {"key", shown_bytes_json(record.key)},
                     {"value", shown_bytes_json(record.value)},
                     {"headers_total", record.headers_total}};
  if (record.timestamp_ms >= 0) shown["timestamp_ms"] = record.timestamp_ms;
  shown["headers"] = std::move(headers);
  return shown;
}

// Never 401, which would make the browser prompt for the port's own password.
AdminAnswer gate_rejection(RecordsGate::Verdict verdict) {
  switch (verdict) {
    case RecordsGate::Verdict::no_password:
      return error_page(403, "Records need the records password.");
    case RecordsGate::Verdict::wrong_password:
      return error_page(403, "The records password is wrong.");
    case RecordsGate::Verdict::too_many_guesses:
      return error_page(429, "There were too many wrong passwords. Try again in " +
                                 std::to_string(RecordsGate::kGuessInterval.to_millis() / 1000) +
                                 " seconds.");
    default:
      return error_page(
          403,
          "Records are turned off. To show them, set quokka.admin.records.enable=true in "
          "server.properties and restart the broker.");
  }
}

// Status 403 is kept for the password and the viewer's configs, so a denial by ACLs is a 503 too.
AdminAnswer read_failure(const Error& error) { return error_page(503, error.message); }

// One read in progress. It alternates between the loop and the pool, and never runs on both.
class PartitionRecordsRead : public std::enable_shared_from_this<PartitionRecordsRead> {
 public:
  // `done` runs on the loop.
  PartitionRecordsRead(ClusterQueries& queries, RecordsQuery query,
                       Function<void(AdminAnswer)> done)
      : queries_(queries),
        ports_(queries.ports()),
        query_(std::move(query)),
        deadline_(ports_.loop.now() + RecordsPage::kReadTimeMax),
        done_(std::move(done)) {}

  void list_offsets();

 private:
  void select();
  void fetch(const std::shared_ptr<RecordSelection>& selection);
  void on_fetched(const std::shared_ptr<RecordSelection>& selection,
                  Result<ClusterQueries::Fetched> fetched);
  AdminAnswer format(const RecordSelection& selection) const;

  ClusterQueries& queries_;
  const PagePorts& ports_;
  const RecordsQuery query_;
  const MonoTime deadline_;
  Function<void(AdminAnswer)> done_;

  Offset log_start_, stable_end_, log_end_;
  Offset at_time_;  // -1 if all records are older than the requested time
  Status listed_;
};

void PartitionRecordsRead::list_offsets() {
  const auto self = shared_from_this();
  const auto gathering = Gathering::begin(ports_.loop, [self] { self->select(); });
  const auto ask = [&](int64_t timestamp, bool is_read_committed, Offset& result) {
    const TopicPartition& name = query_.partition;
    queries_.list_offsets(
        {query_.leader, name.topic, {name.partition}, timestamp, is_read_committed}, *gathering,
        [self, &result](PartitionIndex, const Result<Offset>& offset) {
          if (offset)
            result = *offset;
          else
            self->listed_ = offset.error();
        });
  };
  // A broker responds in order and its offsets only grow, so the results satisfy log start <= last
  // stable offset <= high watermark.
  ask(OffsetLookup::kEarliest, false, log_start_);
  ask(OffsetLookup::kLatest, true, stable_end_);
  ask(OffsetLookup::kLatest, false, log_end_);
  if (query_.time_ms) ask(*query_.time_ms, false, at_time_);
  gathering->all_are_asked();
}

void PartitionRecordsRead::select() {
  if (!listed_) return done_(read_failure(listed_.error()));
  if (log_start_.value < 0 || log_end_ < log_start_)
    return done_(error_page(503, "The leader did not report the partition's offsets."));
  std::optional<Offset> from;
  if (query_.time_ms) from = at_time_.value < 0 ? log_end_ : std::max(at_time_, log_start_);
  if (query_.offset) {
    from = Offset(*query_.offset);
    // The log end offset is in range, because next_offset of an earlier response may equal it.
    if (*from < log_start_ || *from > log_end_) {
      const std::string start = std::to_string(log_start_.value);
      return done_(error_page(
          400,
          "Offset " + std::to_string(from->value) + " is out of range: " + query_.partition.str() +
              (log_start_ == log_end_
                   ? " is empty, and its next offset is " + start
                   : " has the offsets " + start + " to " + std::to_string(log_end_.value - 1)) +
              "."));
    }
  }
  stable_end_ = std::clamp(stable_end_, log_start_, log_end_);
  const Offset end =
      std::clamp(Offset(query_.before.value_or(stable_end_.value)), log_start_, stable_end_);
  fetch(std::make_shared<RecordSelection>(RecordSelection::Range{log_start_, end}, from,
                                          query_.limit));
}

void PartitionRecordsRead::fetch(const std::shared_ptr<RecordSelection>& selection) {
  const auto self = shared_from_this();
  if (!selection->is_done() && ports_.loop.now() >= deadline_)
    selection->stop("The search ended early, because it took too long.");
  if (selection->is_done())
    return ports_.pool.run([self, selection] {
      self->ports_.loop.post(
          [self, page = self->format(*selection)]() mutable { self->done_(std::move(page)); });
    });
  queries_.fetch(query_.leader, query_.partition, selection->fetch_offset(),
                 selection->fetch_bytes(),
                 [self, selection](Result<ClusterQueries::Fetched> fetched) {
                   self->on_fetched(selection, std::move(fetched));
                 });
}

void PartitionRecordsRead::on_fetched(const std::shared_ptr<RecordSelection>& selection,
                                      Result<ClusterQueries::Fetched> fetched) {
  if (!fetched) {
    selection->stop(fetched.error().message);
    if (selection->records().empty()) return done_(read_failure(fetched.error()));
    return fetch(selection);
  }
  ports_.pool.run([self = shared_from_this(), selection, response = *std::move(fetched)] {
    const auto& partition = response.partition();
    std::vector<AbortedTransaction> aborted;
    if (partition.aborted_transactions)
      for (const auto& each : *partition.aborted_transactions)
        aborted.push_back({each.producer_id, each.first_offset});
    selection->on_fetched(partition.records.bytes.value_or(Bytes()), std::move(aborted));
    self->ports_.loop.post([self, selection] { self->fetch(selection); });
  });
}

AdminAnswer PartitionRecordsRead::format(const RecordSelection& selection) const {
  std::string notice = selection.notice();
  if (stable_end_ < log_end_ && selection.next_offset() >= stable_end_)
    notice += std::string(notice.empty() ? "" : " ") + "Records from offset " +
              std::to_string(stable_end_.value) +
              " on are not shown until an open transaction ends.";
  json::array records;
  for (const ShownRecord& each : selection.records()) records.push_back(shown_record_json(each));
  json::object page{
      {"topic", query_.partition.topic},         {"partition", query_.partition.partition.value},
      {"log_start", log_start_.value},           {"log_end", log_end_.value},
      {"last_stable_offset", stable_end_.value}, {"next_offset", selection.next_offset().value},
      {"aborted", selection.aborted_count()},    {"notice", notice}};
  page["records"] = std::move(records);
  return json_page(json::serialize(page));
}

}  // namespace

void RecordsPage::serve(const AdminRequest& request, const std::shared_ptr<LateAnswer>& response) {
  std::optional<std::string> password = request.records_password;
  if (password) password = znodes::desanitize(*password).value_or(*password);
  const RecordsGate::Verdict verdict =
      gate_.check(request.peer, password, queries_.ports().loop.now());
  if (verdict != RecordsGate::Verdict::allowed) return response->set(gate_rejection(verdict));
  if (gate_.access() == RecordsGate::Access::password) return read(request, response);
  check_cluster_is_unsecured(queries_.ports(), [this, request, response](const Status& open) {
    if (open) return read(request, response);
    response->set(
        error_page(open.code() == ErrorCode::POLICY_VIOLATION ? 403 : 503, open.error().message));
  });
}

void RecordsPage::read(const AdminRequest& request, const std::shared_ptr<LateAnswer>& response) {
  const auto reject = [&](int status, const std::string& sentence) {
    response->set(error_page(status, sentence));
  };
  PageQuery parameters(request.query);
  RecordsQuery query;
  query.partition.topic = parameters.required_text("topic");
  query.partition.partition = PartitionIndex(parameters.required_id("partition"));
  query.offset = parameters.number("offset");
  query.time_ms = parameters.number("time_ms");
  query.before = parameters.number("before");
  query.limit = parameters.limit(kRecordsShown, kRecordsMax);
  if (!parameters.error().empty()) return reject(400, parameters.error());
  if (query.offset ? query.time_ms || query.before : query.time_ms && query.before)
    return reject(400, "Give only one of offset, time_ms and before.");

  const ClusterViewPtr view = queries_.ports().view.get();
  const PartitionView* const partition = view->partition(query.partition);
  if (partition == nullptr) return reject(404, "This broker knows no such topic or partition.");
  if (is_leaderless(*view, *partition))
    return reject(503, "Partition " + query.partition.str() + " has no leader.");
  query.leader = partition->leader;
  if (const Status readable = queries_.check_readable(query.partition.topic); !readable)
    return response->set(read_failure(readable.error()));
  if (reads_ >= kReadsMax)
    return reject(429, "Too many reads of records are in progress. Try again in a moment.");

  ++reads_;
  gate_.log_read(request.peer, query.partition, queries_.ports().loop.now());
  std::make_shared<PartitionRecordsRead>(queries_, std::move(query),
                                         [this, response](AdminAnswer page) {
                                           --reads_;
                                           response->set(std::move(page));
                                         })
      ->list_offsets();
}

}  // namespace quokka
