// kafka-dump-log: prints the files of a log, and checks that its indexes match it.
#include <algorithm>
#include <filesystem>
#include <iostream>

#include "protocol/base/crc32c.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "protocol/records/compression.h"
#include "protocol/records/control_record.h"
#include "protocol/records/legacy.h"
#include "protocol/records/record_batch.h"
#include "tools/cli/mapped_file.h"
#include "tools/cli/options.h"
#include "tools/cli/stored_records.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_dump_log_tool {
namespace {

constexpr DecompressionLimits kLimits{.decompressed_bytes_max = 1u << 30,
                                      .zstd_window_log_max = 31};

ToolUsage usage() {
  return {
      "kafka-dump-log",
      "Prints the contents of log segments, indexes and producer snapshots, for example to inspect "
      "a corrupt segment.",
      {{"files", Argument::TEXT,
        "REQUIRED: Comma-separated files to print: .log, .index, .timeindex, .txnindex or "
        ".snapshot."},
       {"print-data-log", Argument::NONE, "Print the keys and values of records."},
       {"deep-iteration", Argument::NONE, "Print a line for each record."},
       {"skip-record-metadata", Argument::NONE, "Print only the key and value of each record."},
       {"verify-index-only", Argument::NONE,
        "Verify indexes against the log, and print only mismatches."},
       {"index-sanity-check", Argument::NONE, "Check only the structure of indexes."},
       {"max-bytes", Argument::INTEGER, "Read at most this many bytes of a .log file."},
       {"max-message-size", Argument::INTEGER, "Accepted for compatibility, and ignored."},
       {"key-decoder-class", Argument::OPTIONAL_TEXT,
        "The decoder of keys: org.apache.kafka.tools.api.StringDecoder (default), LongDecoder or "
        "IntegerDecoder."},
       {"value-decoder-class", Argument::OPTIONAL_TEXT,
        "The decoder of values, with the choices of --key-decoder-class."},
       {"offsets-decoder", Argument::NONE, "Decode the records of __consumer_offsets."},
       {"transaction-log-decoder", Argument::NONE, "Decode the records of __transaction_state."},
       {"share-group-state-decoder", Argument::NONE, "Decode the records of __share_group_state."},
       {"cluster-metadata-decoder", Argument::NONE,
        "Rejected: a cluster with ZooKeeper has no metadata log."},
       {"remote-log-metadata-decoder", Argument::NONE,
        "Rejected: Quokka's tiered storage has no metadata topic."}}};
}

enum class Decoder {
  text,
  integer
};  // IntegerDecoder and LongDecoder, which differ in the number of bytes

std::optional<Decoder> decoder_in(const Options& options, const std::string& option) {
  const std::string name = options.text_or(option, "");
  const std::string_view last = std::string_view(name).substr(name.rfind('.') + 1);
  if (last.empty() || last == "StringDecoder" || last == "DefaultDecoder") return Decoder::text;
  if (last == "IntegerDecoder" || last == "LongDecoder") return Decoder::integer;
  return std::nullopt;
}

std::optional<std::string> mistake_in(const Options& options) {
  if (!options.has("files")) return "Missing required argument \"[files]\"";
  for (const char* option : {"cluster-metadata-decoder", "remote-log-metadata-decoder"})
    if (options.has(option))
      return "--" + std::string(option) +
             " is not supported: Quokka writes no such log, and Apache Kafka's kafka-dump-log.sh "
             "reads it";
  for (const char* option : {"key-decoder-class", "value-decoder-class"})
    if (!decoder_in(options, option))
      return "--" + std::string(option) + " " + *options.text(option) +
             ": classes cannot be loaded; StringDecoder, LongDecoder and IntegerDecoder are built "
             "in";
  return std::nullopt;
}

const char* yes(bool value) { return value ? "true" : "false"; }
std::string size_of(const std::optional<Bytes>& bytes) {
  return bytes ? std::to_string(bytes->size()) : "-1";
}

std::string_view name_of(std::optional<TimestampType> type) {
  if (!type) return "NoTimestampType";
  return *type == TimestampType::LOG_APPEND_TIME ? "LogAppendTime" : "CreateTime";
}

// Offset mismatches are reported at the end, on standard error.
class Dump {
 public:
  explicit Dump(const Options& options)
      : options_(options),
        prints_data_(options.has("print-data-log") || options.has("key-decoder-class") ||
                     options.has("value-decoder-class") || options.has("offsets-decoder") ||
                     options.has("transaction-log-decoder") ||
                     options.has("share-group-state-decoder")),
        prints_records_(prints_data_ || options.has("deep-iteration")) {}

  Status dump(const std::string& path) {
    std::cout << "Dumping " << path << "\n";
    const Result<MappedFile> file = MappedFile::open(path);
    if (!file) return file.error();
    const std::filesystem::path named(path);
    const std::string kind = named.extension();
    const std::optional<int64_t> base = number_in(named.stem().string());
    if (kind == ".log") return dump_log(path, base.value_or(0), file->bytes());
    if (kind == ".snapshot") return dump_snapshot(file->bytes());
    if (kind == ".txnindex") return dump_aborted(file->bytes());
    if (kind != ".index" && kind != ".timeindex") {
      std::cerr << "Ignoring unknown file " << path << "\n";
      return {};
    }
    if (!base)
      return invalid_request(
          path + ": the name of an index is the first offset of its segment, 00000000000000000000" +
          kind);
    const Result<MappedFile> log =
        MappedFile::open(std::filesystem::path(path).replace_extension(".log"));
    if (!log) return log.error();
    return kind == ".index" ? dump_index(path, *base, file->bytes(), log->bytes())
                            : dump_time_index(path, *base, file->bytes(), log->bytes());
  }

  // Prints the gaps and problems, and returns true if there are no problems.
  bool tell_problems() const {
    for (const std::string& each : gaps_) std::cerr << each << "\n";
    for (const std::string& each : problems_) std::cerr << each << "\n";
    return problems_.empty();
  }

 private:
  Status dump_log(const std::string& path, int64_t base, Bytes bytes) {
    std::cout << "Log starting offset: " << base << "\n";
    const int64_t max = options_.number("max-bytes").value_or(INT32_MAX);
    BatchCursor cursor(
        bytes.first(std::min(bytes.size(), static_cast<size_t>(std::max<int64_t>(max, 0)))));
    last_offset_ = -1;
    bool is_told = false;
    while (true) {
      const size_t position = cursor.position();
      const std::optional<BatchView> batch = cursor.next();
      if (!batch) break;
      print_batch(*batch, position);
      if (!prints_records_) continue;
      const Status read =
          batch->is_v2() ? dump_records(*batch, path, is_told) : dump_messages(*batch);
      if (!read)
        return invalid_request(path + ", batch at " + std::to_string(position) + ": " +
                               read.error().message);
    }
    if (cursor.position() < bytes.size() && max == INT32_MAX)
      std::cout << "Found " << bytes.size() - cursor.position() << " invalid bytes at the end of "
                << std::filesystem::path(path).filename().string() << "\n";
    return {};
  }

  static void print_batch(const BatchView& batch, size_t position) {
    if (batch.is_v2()) {
      const std::optional<int64_t> horizon = batch.delete_horizon_ms();
      std::cout << "baseOffset: " << batch.base_offset().value
                << " lastOffset: " << batch.last_offset().value
                << " count: " << batch.records_count() << " baseSequence: " << batch.base_sequence()
                << " lastSequence: " << batch.last_sequence()
                << " producerId: " << batch.producer_id().value
                << " producerEpoch: " << batch.producer_epoch().value
                << " partitionLeaderEpoch: " << batch.leader_epoch().value
                << " isTransactional: " << yes(batch.is_transactional())
                << " isControl: " << yes(batch.is_control()) << " deleteHorizonMs: "
                << (horizon ? "OptionalLong[" + std::to_string(*horizon) + "]"
                            : "OptionalLong.empty");
    } else {
      std::cout << "offset: " << batch.last_offset().value;
    }
    std::cout << " position: " << position << " "
              << name_of(batch.magic() == 0 ? std::nullopt : std::optional(batch.timestamp_type()))
              << ": " << batch.max_timestamp_ms() << " size: " << batch.size()
              << " magic: " << static_cast<int>(batch.magic())
              << " compresscodec: " << name(batch.codec()) << " crc: " << batch.crc()
              << " isvalid: " << yes(batch.crc_is_valid()) << "\n";
  }

  Status dump_records(const BatchView& batch, const std::string& path, bool& is_told) {
    Bytes records = batch.payload();
    if (batch.is_compressed() && batch.records_count() > 0) {
      if (const Status plain = decompress(batch.codec(), records, 2, kLimits, scratch_, plain_);
          !plain)
        return plain;
      records = plain_;
    }
    RecordCursor cursor(batch, records);
    RecordView record;
    while (cursor.next(record)) {
      if (last_offset_ != -1 && record.offset.value != last_offset_ + 1) {
        if (!is_told) gaps_.push_back("Non-consecutive offsets in " + path);
        is_told = true;
        gaps_.push_back("  " + std::to_string(last_offset_) + " is followed by " +
                        std::to_string(record.offset.value));
      }
      last_offset_ = record.offset.value;
      std::string line;
      if (!options_.has("skip-record-metadata")) line = "| " + metadata_of(batch, record);
      if (prints_data_ && !batch.is_control())
        add_data(record.offset, record.key, record.value, line);
      std::cout << line << "\n";
    }
    return cursor.ok() ? Status() : invalid_request(std::string(cursor.error()));
  }

  static std::string metadata_of(const BatchView& batch, const RecordView& record) {
    std::vector<std::string> headers;
    HeaderCursor cursor = record.headers();
    while (const std::optional<HeaderView> header = cursor.next())
      headers.push_back(escape_controls(header->key));
    const int32_t delta = static_cast<int32_t>(record.offset.value - batch.base_offset().value);
    const int32_t sequence = batch.base_sequence() == kNoSequence
                                 ? kNoSequence
                                 : sequence_add(batch.base_sequence(), delta);
    std::string line =
        "offset: " + std::to_string(record.offset.value) + " " +
        std::string(name_of(batch.timestamp_type())) + ": " + std::to_string(record.timestamp_ms) +
        " keySize: " + size_of(record.key) + " valueSize: " + size_of(record.value) +
        " sequence: " + std::to_string(sequence) + " headerKeys: [" + joined(headers, ",") + "]";
    if (const std::optional<EndTransactionMarker> marker =
            batch.is_control() ? read_end_transaction_marker(batch) : std::nullopt)
      line += std::string(" endTxnMarker: ") +
              (marker->type == ControlRecordType::COMMIT ? "COMMIT" : "ABORT") +
              " coordinatorEpoch: " + std::to_string(marker->coordinator_epoch);
    if (is_producer_reset(batch)) line += " controlType: PRODUCER_RESET";
    return line;
  }

  // Prints a message set with magic 0 or 1.
  Status dump_messages(const BatchView& entry) {
    LegacyCursor cursor(entry, kLimits, scratch_, plain_);
    LegacyMessage message;
    while (cursor.next(message)) {
      std::string line = "| ";
      if (!options_.has("skip-record-metadata"))
        line += "offset: " + std::to_string(message.offset.value) + " " +
                std::string(name_of(entry.magic() == 0 ? std::nullopt
                                                       : std::optional(entry.timestamp_type()))) +
                ": " + std::to_string(message.timestamp_ms) + " keySize: " + size_of(message.key) +
                " valueSize: " + size_of(message.value);
      if (prints_data_) add_data(message.offset, message.key, message.value, line);
      std::cout << line << "\n";
    }
    return cursor.error() ? Status(*cursor.error()) : Status();
  }

  struct Texts {
    std::optional<std::string> key, value;
  };

  void add_data(Offset offset, const std::optional<Bytes>& key, const std::optional<Bytes>& value,
                std::string& line) const {
    const bool is_share_state = options_.has("share-group-state-decoder");
    const Texts texts = is_share_state || options_.has("offsets-decoder")
                            ? texts_of_coordinator(is_share_state, offset, key, value)
                        : options_.has("transaction-log-decoder")
                            ? texts_of_transaction(offset, key, value)
                            : decoded_texts(key, value);
    if (texts.key) line += (line.empty() ? "| key: " : " key: ") + *texts.key;
    if (texts.value) line += " payload: " + *texts.value;
  }

  Texts decoded_texts(const std::optional<Bytes>& key, const std::optional<Bytes>& value) const {
    const auto text = [&](const char* option,
                          const std::optional<Bytes>& bytes) -> std::optional<std::string> {
      if (!bytes) return std::nullopt;
      const bool is_integer = decoder_in(options_, option) == Decoder::integer;
      if (is_integer && bytes->size() == 4) return std::to_string(load_be<int32_t>(bytes->data()));
      if (is_integer && bytes->size() == 8) return std::to_string(load_be<int64_t>(bytes->data()));
      return std::string(bytes->begin(), bytes->end());
    };
    return {text("key-decoder-class", key), text("value-decoder-class", value)};
  }

  static Texts skipped(Offset offset, const Error& error) {
    return {"Error at offset " + std::to_string(offset.value) + ", skipping. " + error.message,
            std::nullopt};
  }

  static Texts texts_of_coordinator(bool is_share_state, Offset offset,
                                    const std::optional<Bytes>& key,
                                    const std::optional<Bytes>& value) {
    const Result<StoredPart> named =
        (is_share_state ? share_state_key : offsets_key)(key.value_or(Bytes()));
    if (!named) return skipped(offset, named.error());
    if (named->json.empty())
      return {"Unknown record type " + std::to_string(named->version) + " at offset " +
                  std::to_string(offset.value) + ", skipping.",
              std::nullopt};
    const auto json = [](const char* version, const StoredPart& part) {
      return "{\"" + std::string(version) + "\":\"" + std::to_string(part.version) +
             "\",\"data\":" + part.json + "}";
    };
    Texts texts{json("type", *named), "<DELETE>"};
    if (!value) return texts;
    const Result<StoredPart> stored = is_share_state
                                          ? share_state_value(named->version, *value)
                                          : decoded_offsets_value(named->version, *value, true);
    if (!stored) return skipped(offset, stored.error());
    texts.value = json("version", *stored);
    return texts;
  }

  static Texts texts_of_transaction(Offset offset, const std::optional<Bytes>& key,
                                    const std::optional<Bytes>& value) {
    const Result<TransactionText> text = transaction_text(key, value);
    return text ? Texts{text->key, text->value} : skipped(offset, text.error());
  }

  bool stops_at_form(const std::string& path, Bytes index, size_t entry_bytes) {
    if (index.size() % entry_bytes != 0)
      problems_.push_back(path + ": its size is no multiple of " + std::to_string(entry_bytes) +
                          ", so it would be built anew at the next start");
    else if (index.empty())
      std::cout << path << " is empty.\n";
    else if (options_.has("index-sanity-check"))
      std::cout << path << " passed sanity check.\n";
    else
      return false;
    return true;
  }

  // entry := relative_offset:int32 position:int32
  Status dump_index(const std::string& path, int64_t base, Bytes index, Bytes log) {
    constexpr size_t kEntryBytes = 8;
    if (stops_at_form(path, index, kEntryBytes)) return {};
    bool is_told = false;
    for (size_t at = 0; at < index.size(); at += kEntryBytes) {
      const int32_t relative = load_be<int32_t>(index.data() + at);
      const auto position = static_cast<uint32_t>(load_be<int32_t>(index.data() + at + 4));
      if (relative == 0 && at > 0) return {};  // the rest is preallocated space
      const int64_t offset = base + relative;
      const std::optional<BatchView> batch =
          position < log.size() ? BatchCursor(log.subspan(position)).next() : std::nullopt;
      const int64_t found = batch ? batch->last_offset().value : -1;
      if (found != offset) {
        if (!is_told)
          problems_.push_back("Mismatches in :" + std::filesystem::absolute(path).string());
        is_told = true;
        problems_.push_back("  Index offset: " + std::to_string(offset) +
                            ", log offset: " + std::to_string(found));
      }
      if (!options_.has("verify-index-only"))
        std::cout << "offset: " << offset << " position: " << position << "\n";
    }
    return {};
  }

  // entry := timestamp:int64 relative_offset:int32
  Status dump_time_index(const std::string& path, int64_t base, Bytes index, Bytes log) {
    constexpr size_t kEntryBytes = 12;
    if (stops_at_form(path, index, kEntryBytes)) return {};
    BatchCursor cursor(log);  // advances in step with the index entries
    std::optional<BatchView> batch = cursor.next();
    int64_t before = kNoTimestamp;
    for (size_t at = 0; at < index.size(); at += kEntryBytes) {
      const int64_t timestamp = load_be<int64_t>(index.data() + at);
      const int32_t relative = load_be<int32_t>(index.data() + at + 8);
      if (relative == 0 && at > 0) return {};
      const int64_t offset = base + relative;
      while (batch && batch->last_offset().value < offset) batch = cursor.next();
      if (!batch || batch->last_offset().value != offset)
        problems_.push_back(
            "The following indexed offsets are not found in the log.\nIndexed offset: " +
            std::to_string(offset) +
            ", found log offset: " + std::to_string(batch ? batch->last_offset().value : -1));
      else if (batch->max_timestamp_ms() != timestamp)
        problems_.push_back(
            "Found timestamp mismatch in :" + std::filesystem::absolute(path).string() +
            "\n  Index timestamp: " + std::to_string(timestamp) +
            ", log timestamp: " + std::to_string(batch->max_timestamp_ms()));
      if (before >= timestamp)
        problems_.push_back(
            "Found out of order timestamp in :" + std::filesystem::absolute(path).string() +
            "\n  Index timestamp: " + std::to_string(timestamp) +
            ", Previously indexed timestamp: " + std::to_string(before));
      if (!options_.has("verify-index-only"))
        std::cout << "timestamp: " << timestamp << " offset: " << offset << "\n";
      before = timestamp;
    }
    return {};
  }

  // entry := version:int16 producer_id:int64 first_offset:int64 last_offset:int64
  //          last_stable_offset:int64
  static Status dump_aborted(Bytes bytes) {
    constexpr size_t kEntryBytes = 34;
    for (; bytes.size() >= kEntryBytes; bytes = bytes.subspan(kEntryBytes))
      std::cout << "version: " << load_be<int16_t>(bytes.data())
                << " producerId: " << load_be<int64_t>(bytes.data() + 2)
                << " firstOffset: " << load_be<int64_t>(bytes.data() + 10)
                << " lastOffset: " << load_be<int64_t>(bytes.data() + 18)
                << " lastStableOffset: " << load_be<int64_t>(bytes.data() + 26) << "\n";
    return bytes.empty() ? Status() : invalid_request("the file ends within an entry");
  }

  // snapshot := version:int16 crc:uint32 count:int32 producer...
  // producer := id:int64 epoch:int16 last_sequence:int32 last_offset:int64 offset_delta:int32
  //             timestamp:int64 coordinator_epoch:int32 transaction_first_offset:int64
  static Status dump_snapshot(Bytes bytes) {
    constexpr size_t kHeaderBytes = 10, kEntryBytes = 46;
    if (bytes.size() < kHeaderBytes ||
        load_be<uint32_t>(bytes.data() + 2) != crc32c(bytes.subspan(6)))
      return invalid_request("Snapshot is corrupt (CRC is no longer valid).");
    for (bytes = bytes.subspan(kHeaderBytes); bytes.size() >= kEntryBytes;
         bytes = bytes.subspan(kEntryBytes)) {
      const uint8_t* const at = bytes.data();
      const int32_t last_sequence = load_be<int32_t>(at + 10), delta = load_be<int32_t>(at + 22);
      std::cout << "producerId: " << load_be<int64_t>(at)
                << " producerEpoch: " << load_be<int16_t>(at + 8)
                << " coordinatorEpoch: " << load_be<int32_t>(at + 34) << " currentTxnFirstOffset: "
                << (load_be<int64_t>(at + 38) < 0
                        ? "OptionalLong.empty"
                        : "OptionalLong[" + std::to_string(load_be<int64_t>(at + 38)) + "]")
                << " lastTimestamp: " << load_be<int64_t>(at + 26) << " ";
      // A producer that is known only from a transaction marker has no last batch.
      if (load_be<int64_t>(at + 14) >= 0)
        std::cout << "firstSequence: " << sequence_subtract(last_sequence, delta)
                  << " lastSequence: " << last_sequence
                  << " lastOffset: " << load_be<int64_t>(at + 14) << " offsetDelta: " << delta
                  << " timestamp: " << load_be<int64_t>(at + 26);
      std::cout << "\n";
    }
    return {};
  }

  const Options& options_;
  const bool prints_data_, prints_records_;
  int64_t last_offset_ = -1;
  std::vector<std::string> problems_;
  std::vector<std::string> gaps_;  // not errors, because compaction leaves gaps
  DecompressionScratch scratch_;
  std::vector<uint8_t> plain_;
};

}  // namespace
}  // namespace kafka_dump_log_tool

int kafka_dump_log(const std::vector<std::string>& arguments) {
  namespace tool = kafka_dump_log_tool;
  Options options;
  if (const auto code = take_options(tool::usage(), arguments, tool::mistake_in, options))
    return *code;
  tool::Dump dump(options);
  const std::string files = *options.text("files");
  for (const std::string_view path : between_commas(files))
    if (const Status dumped = dump.dump(std::string(path)); !dumped) return refuse(dumped.error());
  std::cout << std::flush;
  return dump.tell_problems() && std::cout.good() ? 0 : 1;
}

}  // namespace quokka
