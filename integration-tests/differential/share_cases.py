"""Cases for share groups. Each case has a group and a topic of the same name."""

from cases import WRONG_ID
from steps import Message, Target, append, create_topic, id_of, set_group_config

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)
# Clients choose a UUID in base64 as their member id.
FIRST, SECOND = "AAAAAAAAAAAAAAAAAAAAAQ", "AAAAAAAAAAAAAAAAAAAAAg"
# The first offset, the last offset, and the type for all offsets or for each.
Acknowledgement = tuple[int, int, list[int]]


class Consumer:
    """A share consumer of partition 0, with a connection of its own."""

    def __init__(self, t: Target, group: str, member: str = FIRST) -> None:
        self.t, self.group, self.member = t, group, member
        self.epoch = self.session_epoch = 0

    def heartbeat(self, case: str = "", **fields: object) -> Message:
        request = {"GroupId": self.group, "MemberId": self.member, "MemberEpoch": self.epoch}
        response = self.t.ask(
            "ShareGroupHeartbeat", 1, {**request, **fields}, case, record=bool(case)
        )
        if response["ErrorCode"] == 0:
            self.epoch = max(response["MemberEpoch"], 0)
        return response

    def join(self) -> None:
        def is_assigned() -> bool:
            assignment = self.heartbeat(SubscribedTopicNames=[self.group])["Assignment"]
            return bool(assignment and assignment["TopicPartitions"])

        self.t.until(is_assigned, f"the assignment of {self.member}", 30, 0.2)

    def fetch(self, case: str, *acks: Acknowledgement, v: int = 2, **fields: object) -> None:
        limits = {"MaxWaitMs": 1500, "MinBytes": 1, "MaxRecords": 100, "BatchSize": 100}
        self._send("ShareFetch", v, case, acks, {**limits, **fields})

    def acknowledge(self, case: str, *acks: Acknowledgement, v: int = 2, **fields: object) -> None:
        self._send("ShareAcknowledge", v, case, acks, fields)

    def _send(
        self, api: str, version: int, case: str, acks: tuple[Acknowledgement, ...], fields: Message
    ) -> None:
        batches = [{"FirstOffset": a, "LastOffset": b, "AcknowledgeTypes": c} for a, b, c in acks]
        partitions = [{"PartitionIndex": 0, "AcknowledgementBatches": batches}]
        request = {
            "GroupId": self.group,
            "MemberId": self.member,
            "ShareSessionEpoch": self.session_epoch,
            "Topics": [{"TopicId": id_of(self.t, self.group), "Partitions": partitions}],
            **fields,
        }
        response = self.t.ask(api, version, request, case, conn=self.group + self.member)
        if response.get("ErrorCode") == 0:
            self.session_epoch = request["ShareSessionEpoch"] + 1


def start_queue(t: Target, name: str, *batch_sizes: int) -> Consumer:
    create_topic(t, name)
    append(t, name, *batch_sizes)
    set_group_config(t, name, "share.auto.offset.reset", "earliest")
    consumer = Consumer(t, name)
    consumer.join()
    return consumer


def describe_offsets(t: Target, case: str, group: str, topics: list[Message] | None = None) -> None:
    request = {"Groups": [{"GroupId": group, "Topics": topics}]}
    t.ask("DescribeShareGroupOffsets", 1, request, case)


def membership(t: Target) -> None:
    create_topic(t, "members", 2)
    first = Consumer(t, "members")
    for case, fields in {
        "empty group id": {"GroupId": ""},
        "empty member id": {"MemberId": ""},
        "empty rack": {"RackId": ""},
        "no subscription": {"SubscribedTopicNames": None},
        "empty subscription": {"SubscribedTopicNames": []},
        "epoch -2": {"MemberEpoch": -2},
        "unknown group": {"MemberEpoch": 1},
        "leave an unknown group": {"MemberEpoch": -1},
        "a consumer group": {"GroupId": "pattern"},
    }.items():
        first.heartbeat(case, **{"SubscribedTopicNames": ["members"], **fields})
    Consumer(t, "idle").heartbeat("join for a missing topic", SubscribedTopicNames=["absent"])
    first.join()
    first.heartbeat("steady")
    first.heartbeat("full request", SubscribedTopicNames=["members"], RackId="r")
    first.heartbeat("future epoch", MemberEpoch=99)
    first.heartbeat("unknown member", MemberId=SECOND)
    first.heartbeat("an unknown member leaves", MemberId=SECOND, MemberEpoch=-1)
    request = {"GroupIds": ["members", "pattern", "absent"], "IncludeAuthorizedOperations": True}
    t.ask("ShareGroupDescribe", 1, request, "three kinds")
    t.ask("ShareGroupDescribe", 1, {"GroupIds": [""]}, "empty group id")
    t.ask("ListGroups", 5, {"TypesFilter": ["Share"]}, "share groups")
    t.ask("DescribeGroups", 6, {"Groups": ["members"]}, "a share group")
    t.ask("ConsumerGroupDescribe", 1, {"GroupIds": ["members"]}, "a share group")
    member = {"GroupId": "members", "MemberId": "m", "RebalanceTimeoutMs": 30000}
    request = {**member, "SubscribedTopicNames": ["a"], "TopicPartitions": []}
    t.ask("ConsumerGroupHeartbeat", 1, request, "a share group")
    classic = {"SessionTimeoutMs": 30000, "ProtocolType": "consumer", "Protocols": [{"Name": "p"}]}
    t.ask("JoinGroup", 9, {**member, **classic, "MemberId": ""}, "a share group")
    topics = [{"Name": "a", "Partitions": [{"CommittedOffset": 1}]}]
    t.ask("OffsetCommit", 9, {"GroupId": "members", "Topics": topics}, "a share group")
    t.ask("OffsetFetch", 9, {"Groups": [{"GroupId": "members", "Topics": None}]}, "a share group")
    t.ask("DeleteGroups", 3, {"GroupsNames": ["members"]}, "with a member")
    first.heartbeat("leave", MemberEpoch=-1)
    t.ask("ShareGroupDescribe", 1, {"GroupIds": ["members"]}, "empty")


def delivery(t: Target) -> None:
    first, second = start_queue(t, "jobs", 3, 3, 3, 3), Consumer(t, "jobs", SECOND)
    first.fetch("the limit is exceeded to complete a batch", MaxRecords=2, BatchSize=2, v=1)
    second.fetch("a strict limit", MaxRecords=2, BatchSize=2, ShareAcquireMode=1)
    second.acknowledge("records of another member", (0, 2, [ACCEPT]))
    second.acknowledge("records that are not acquired", (5, 5, [ACCEPT]))
    second.acknowledge("beyond the end", (50, 51, [ACCEPT]))
    second.acknowledge("renew", (3, 4, [RENEW]), IsRenewAck=True)
    no_fetch = {"MaxWaitMs": 0, "MinBytes": 0, "MaxBytes": 0, "MaxRecords": 0}
    second.fetch("renew", (3, 4, [RENEW]), IsRenewAck=True, **no_fetch)
    first.acknowledge("a type for each record", (0, 2, [ACCEPT, RELEASE, REJECT]), v=1)
    first.acknowledge("accept twice", (0, 0, [ACCEPT]))
    first.fetch("a released record comes again")
    first.acknowledge("one of two ranges is not held", (1, 1, [ACCEPT]), (3, 3, [ACCEPT]))
    first.fetch("accept in a fetch", (1, 1, [ACCEPT]), (5, 11, [ACCEPT]), MaxWaitMs=100)
    second.acknowledge("close the session", ShareSessionEpoch=-1)
    first.fetch("the records of the closed session")
    first.acknowledge("reject one of them", (4, 4, [REJECT]))
    for count in range(3, 6):
        first.acknowledge(f"release before delivery {count}", (3, 3, [RELEASE]))
        first.fetch(f"delivery {count}")
    first.acknowledge("release at the delivery limit", (3, 3, [RELEASE]))
    append(t, "jobs", 5)
    first.fetch("after the delivery limit")


def repeated_failures(t: Target) -> None:
    """Near the delivery limit, one bad record must not use up the deliveries of its neighbours."""
    consumer = start_queue(t, "failing", 8)
    for count in range(1, 4):
        consumer.fetch(f"delivery {count}")
        consumer.acknowledge(f"release after delivery {count}", (0, 7, [RELEASE]))
    consumer.fetch("delivery 4")


def malformed_acknowledgements(t: Target) -> None:
    consumer = start_queue(t, "checked", 6)
    consumer.fetch("acquire")
    for case, acks in {
        "reversed range": [(2, 1, [ACCEPT])],
        "overlapping ranges": [(0, 2, [ACCEPT]), (1, 3, [ACCEPT])],
        "descending ranges": [(3, 3, [ACCEPT]), (1, 1, [ACCEPT])],
        "no type": [(0, 0, [])],
        "too few types": [(0, 2, [ACCEPT, ACCEPT])],
        "unknown type": [(0, 0, [9])],
        "negative type": [(0, 0, [-1])],
        "renew without the flag": [(0, 0, [RENEW])],
    }.items():
        consumer.acknowledge(case, *acks)
        consumer.fetch(case, *acks, MaxWaitMs=0)
    consumer.acknowledge("renew in version 1", (0, 0, [RENEW]), v=1)
    consumer.acknowledge("no ranges")
    consumer.acknowledge("gap", (5, 5, [GAP]))
    consumer.fetch("renew and fetch", (0, 0, [RENEW]), IsRenewAck=True)
    set_group_config(t, "checked", "share.renew.acknowledge.enable", "false")
    consumer.acknowledge("renew is disabled", (0, 0, [RENEW]), IsRenewAck=True)


def sessions(t: Target) -> None:
    consumer = start_queue(t, "sessions")
    for epoch in (1, -1):
        consumer.fetch(f"no session, epoch {epoch}", ShareSessionEpoch=epoch)
        consumer.acknowledge(f"no session, epoch {epoch}", ShareSessionEpoch=epoch)
    consumer.acknowledge("epoch 0")
    consumer.fetch("acknowledge with epoch 0", (0, 0, [ACCEPT]))
    for field, value in (("GroupId", None), ("MemberId", None), ("MemberId", "")):
        consumer.fetch(f"{field} {value!r}", **{field: value})
        consumer.acknowledge(f"{field} {value!r}", ShareSessionEpoch=1, **{field: value})
    consumer.fetch("open")
    consumer.fetch("wrong epoch", ShareSessionEpoch=7)
    consumer.acknowledge("wrong epoch", ShareSessionEpoch=7)
    consumer.fetch("nothing new", Topics=[], MaxWaitMs=100)
    append(t, "sessions", 2)
    consumer.fetch("the session remembers its partition", Topics=[])
    own = id_of(t, "sessions")
    append(t, "sessions", 2)
    forgotten = [{"TopicId": own, "Partitions": [0]}]
    consumer.fetch("forget it", Topics=[], ForgottenTopicsData=forgotten, MaxWaitMs=100)
    consumer.fetch("close", ShareSessionEpoch=-1)
    consumer.fetch("after the close", ShareSessionEpoch=5)
    for case, topic, index in (("unknown topic", WRONG_ID, 0), ("unknown partition", own, 9)):
        topics = [{"TopicId": topic, "Partitions": [{"PartitionIndex": index}]}]
        consumer.fetch(case, Topics=topics, ShareSessionEpoch=0, MaxWaitMs=100)
        ranges = [{"FirstOffset": 0, "LastOffset": 0, "AcknowledgeTypes": [ACCEPT]}]
        topics[0]["Partitions"] = [{"PartitionIndex": index, "AcknowledgementBatches": ranges}]
        consumer.acknowledge(case, Topics=topics)


def administration(t: Target) -> None:
    def alter(case: str, group: str, topic: str, index: int, offset: int) -> None:
        partitions = [{"PartitionIndex": index, "StartOffset": offset}]
        request = {"GroupId": group, "Topics": [{"TopicName": topic, "Partitions": partitions}]}
        t.ask("AlterShareGroupOffsets", 0, request, case)

    def delete(case: str, group: str, topic: str) -> None:
        request = {"GroupId": group, "Topics": [{"TopicName": topic}]}
        t.ask("DeleteShareGroupOffsets", 0, request, case)

    consumer = start_queue(t, "managed", 4, 4)
    consumer.fetch("acquire")
    consumer.acknowledge("accept", (0, 3, [ACCEPT]))
    consumer.acknowledge("accept a later record", (6, 6, [ACCEPT]))
    describe_offsets(t, "all", "managed")
    named = [{"TopicName": name, "Partitions": [0]} for name in ("managed", "a", "absent")]
    describe_offsets(t, "read, unread and unknown topics", "managed", named)
    # There is no case for a partition that does not exist, because Kafka does not respond to it.
    for group in ("absent", "pattern", ""):
        describe_offsets(t, f"all of group {group!r}", group)
        describe_offsets(t, f"one of group {group!r}", group, named[:1])
        delete(f"group {group!r}", group, "managed")
    for group in ("managed", "pattern", ""):
        alter(f"group {group!r}", group, "managed", 0, 0)
    delete("with a member", "managed", "managed")
    consumer.acknowledge("close", ShareSessionEpoch=-1)
    consumer.heartbeat(MemberEpoch=-1)
    alter("unknown topic", "managed", "absent", 0, 0)
    alter("unknown partition", "managed", "managed", 9, 0)
    alter("reset", "managed", "managed", 0, 2)
    describe_offsets(t, "after the reset", "managed")
    alter("creates the group", "created", "managed", 0, 1)
    describe_offsets(t, "the created group", "created")
    for topic in ("absent", "a", "managed"):
        delete(f"topic {topic}", "created", topic)
    describe_offsets(t, "after the deletion", "created")
    t.ask("DeleteGroups", 3, {"GroupsNames": ["managed"]}, "empty")
    describe_offsets(t, "the deleted group", "managed", named[:1])


def share_state(t: Target) -> None:
    def send(api: str, case: str, version: int = 0, topic: str = "b", **fields: object) -> None:
        topics = [{"TopicId": id_of(t, topic), "Partitions": [fields]}]
        t.ask(api, version, {"GroupId": "raw", "Topics": topics}, case)

    for key in ("raw:AAAAAAAAAAAAAAAAAAAAAQ:0", "malformed"):
        t.ask("FindCoordinator", 6, {"KeyType": 2, "CoordinatorKeys": [key]}, key)
    send("ReadShareGroupState", "not initialized")
    send("ReadShareGroupStateSummary", "not initialized", 1)
    send("WriteShareGroupState", "not initialized", 1)
    send("InitializeShareGroupState", "unknown topic", topic="absent")
    send("InitializeShareGroupState", "negative partition", Partition=-1)
    send("InitializeShareGroupState", "first", StateEpoch=5, StartOffset=10)
    send("InitializeShareGroupState", "older epoch", StateEpoch=4, StartOffset=0)
    send("ReadShareGroupState", "initialized", LeaderEpoch=3)
    ranges = [{"FirstOffset": 12, "LastOffset": 14, "DeliveryState": 2, "DeliveryCount": 1}]
    state = {"StateEpoch": 5, "LeaderEpoch": 3, "StartOffset": 11, "StateBatches": ranges}
    send("WriteShareGroupState", "write", 1, **state, DeliveryCompleteCount=3)
    send("WriteShareGroupState", "older leader", 1, **{**state, "LeaderEpoch": 2})
    send("WriteShareGroupState", "older state", 1, **{**state, "StateEpoch": 4})
    send("ReadShareGroupState", "older leader", LeaderEpoch=2)
    send("ReadShareGroupState", "written", LeaderEpoch=3)
    send("ReadShareGroupStateSummary", "written", 1)
    send("DeleteShareGroupState", "delete")
    send("DeleteShareGroupState", "delete again")
    send("ReadShareGroupStateSummary", "deleted", 1)


GROUPS = [
    membership,
    delivery,
    repeated_failures,
    malformed_acknowledgements,
    sessions,
    administration,
    share_state,
]
