#include "tools/cli/partition_list.h"

#include <boost/json/value.hpp>

#include "tools/cli/json_file.h"

namespace quokka {

Result<std::map<TopicPartition, int64_t>> parse_partition_list(const std::string& json,
                                                               bool with_offsets) {
  const Result<JsonFile> file = JsonFile::parse(json);
  if (!file) return file.error();
  const auto list = file->array(file->root(), "partitions");
  if (!list) return list.error();
  std::map<TopicPartition, int64_t> partitions;
  for (const boost::json::value& each : **list) {
    const Result<TopicPartition> partition = file->partition(each);
    if (!partition) return partition.error();
    const Result<int64_t> offset =
        with_offsets ? file->integer(each, "offset", INT64_MIN, INT64_MAX) : Result<int64_t>(-1);
    if (!offset) return offset.error();
    if (!partitions.emplace(*partition, *offset).second)
      return file->mistake_at(each,
                              "The file contains duplicate topic partitions: " + partition->str());
  }
  return partitions;
}

}  // namespace quokka
