#include "broker/queues/delivery/share_call.h"

#include "broker/config/kafka4_features.h"

namespace quokka::share_call {
namespace {

constexpr size_t kMemberIdBytesMax = 36;  // as in Kafka
constexpr size_t kGroupIdBytesMax = INT16_MAX;
constexpr size_t kNamedPartitionsMax = 200'000;
// Of one partition, after neighbours of the same type are merged. A member holds fewer locks.
constexpr size_t kAcknowledgementsMax = 100'000;

Status check_batch(Offset first, Offset last, const Array<int8_t>& types, bool may_renew,
                   const ShareRequest::Named& named) {
  if (first.value < 0 || last < first || last.value == INT64_MAX)
    return invalid_request("The offsets of an acknowledgement batch are not a valid range.");
  if (!named.acknowledgements.empty() && first < named.acknowledgements.back().last)
    return invalid_request("The acknowledgement batches are not in the order of their offsets.");
  if (types.size() != 1 && static_cast<int64_t>(types.size()) != last - first + 1)
    return invalid_request("An acknowledgement batch needs one type, or one for each offset.");
  constexpr auto kRenew = static_cast<int8_t>(AcknowledgeType::renew);
  for (const int8_t type : types) {
    if (type < 0 || type > kRenew) return invalid_request("An acknowledge type is unknown.");
    if (type == kRenew && !may_renew)
      return invalid_request("A request that renews locks needs version 2 and IsRenewAck.");
  }
  return {};
}

}  // namespace

Result<ShareRequest> begin_request(std::optional<std::string_view> group,
                                   std::optional<std::string_view> member, int32_t session_epoch,
                                   const Access& access, const Kafka4Features& features,
                                   const ViewHolder& view) {
  if (!group || group->empty() || group->size() > kGroupIdBytesMax)
    return invalid_request("Invalid group id in the request.");
  if (!access.allows_group(*group)) return Error{ErrorCode::GROUP_AUTHORIZATION_FAILED, {}};
  if (!features.offered.load() && !view.get()->brokers().empty() &&
      view.get()->topic(kShareGroupStateTopic) == nullptr)
    return Error{ErrorCode::UNSUPPORTED_VERSION, why_not_offered("share groups", features.gate)};
  if (!member || member->empty() || member->size() > kMemberIdBytesMax)
    return invalid_request("Invalid member id in the request.");
  ShareRequest request;
  request.group = *group;
  request.member = *member;
  request.session_epoch = session_epoch;
  return request;
}

void add_batch(Offset first, Offset last, const Array<int8_t>& types, bool may_renew,
               ShareRequest::Named& named) {
  if (named.validity) named.validity = check_batch(first, last, types, may_renew, named);
  std::vector<Acknowledgement>& all = named.acknowledgements;
  for (size_t i = 0; named.validity && i < types.size(); ++i) {
    const Offset offset = first + static_cast<int64_t>(i);
    const Acknowledgement next{offset, types.size() == 1 ? last : offset,
                               static_cast<AcknowledgeType>(types[i])};
    if (!all.empty() && all.back().type == next.type && all.back().last.next() == next.first)
      all.back().last = next.last;
    else if (all.size() < kAcknowledgementsMax)
      all.push_back(next);
    else
      named.validity = invalid_request("The request acknowledges more records than can be locked.");
  }
  if (!named.validity) all = std::vector<Acknowledgement>();
}

Status sort_partitions(std::vector<ShareRequest::Named>& partitions) {
  if (partitions.size() > kNamedPartitionsMax)
    return invalid_request("The request names more than 200,000 partitions.");
  std::ranges::sort(partitions, {}, &ShareRequest::Named::id);
  if (std::ranges::adjacent_find(partitions, {}, &ShareRequest::Named::id) != partitions.end())
    return invalid_request("The request names a partition twice.");
  return {};
}

void submit(ShareDelivery& delivery, ShareRequest request, const Access& access, CallPtr call,
            Function<void(CallPtr, ShareResponse)> respond) {
  request.connection = call->connection();
  request.may_read = [access](std::string_view topic) { return access.allows_topic(topic); };
  // A killed client only closes its side of the connection, so that too ends the session.
  call->on_departure([&delivery, group = request.group, member = request.member,
                      connection = request.connection](Departure) {
    delivery.on_departure(group, member, connection);
  });
  Loop& loop = call->loop();
  delivery.handle(std::move(request), [&loop, call = std::move(call),
                                       respond = std::move(respond)](ShareResponse result) mutable {
    loop.post(
        [call = std::move(call), respond = std::move(respond),
         result = std::move(result)]() mutable { respond(std::move(call), std::move(result)); });
  });
}

}  // namespace quokka::share_call
