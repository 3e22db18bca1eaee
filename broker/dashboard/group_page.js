// The page of one group: its lag by partition, its members and its recent rebalances. A share group
// has the state of its deliveries instead of the lag and the rebalances.
import {
  behindOf,
  brokerLink,
  groupState,
  lagOf,
  name,
  onPhone,
  orUnknown,
  quiet,
  topicLink,
} from './cells.js';
import {Loader, ask, withQuery} from './requests.js';
import {Table, at, separated, show} from './rows.js';
import {count, counted, dateAndTime, ranges} from './words.js';

const COUNTS_NOTE =
  'Given up means rejected or at the delivery limit. The last four columns start at 0 after a ' +
  'leader change, and after some minutes without consumers.';

let group = null;

const partitionTable = new Table(
  at('group-partitions'),
  'Lag by partition',
  [
    ['Partition'],
    ['Member', 'wide'],
    ['Committed', 'number wide'],
    ['End offset', 'number wide'],
    ['Lag', 'number'],
    ['Behind', 'number'],
  ],
  load,
);
const queueTable = new Table(
  at('group-queue'),
  'Backlog by partition',
  [
    ['Partition'],
    ['Members', 'number wide'],
    ['Backlog', 'number'],
    ['Behind', 'number wide'],
    ['In flight', 'number'],
    ['Accepted', 'number wide'],
    ['Redelivered', 'number wide'],
    ['Given up', 'number wide'],
    ['Dead letters', 'number wide'],
  ],
  load,
);
const memberTable = new Table(
  at('group-members'),
  'Members',
  [['Client'], ['Host', 'wide'], ['Assignment']],
  load,
);
const rebalanceTable = new Table(
  at('group-rebalances'),
  'Recent rebalances',
  [['Time', 'nowrap'], ['Cause']],
  load,
);
const loader = new Loader(at('group-content'));

// Many members share a client id, so the end of the member id tells them apart.
const memberName = (id, member) =>
  member?.instance_id ?? `${member?.client_id ?? ''} …${id.slice(-6)}`.trim();

function partitionRow(each, members) {
  const {topic, partition, member_id: id, committed} = each;
  const member = id === null ? 'unassigned' : memberName(id, members.get(id));
  return {
    key: `${topic}-${partition}`,
    cells: [
      [{...topicLink(topic), text: `${topic}-${partition}`}, onPhone(member)],
      id === null ? quiet(member) : {...name(member), title: id},
      committed === null ? quiet('none') : count(committed),
      orUnknown(each.log_end, count),
      lagOf(each),
      behindOf(each),
    ],
  };
}

function queueRow(each) {
  const {topic, partition, redelivered, dead_letters: deadLetters} = each;
  const isReported = redelivered !== null;
  const failures = isReported
    ? `${count(redelivered)} redelivered, ${counted(deadLetters, 'dead letter')}`
    : '';
  return {
    key: `${topic}-${partition}`,
    cells: [
      [{...topicLink(topic), text: `${topic}-${partition}`}, onPhone(failures)],
      count(each.members),
      lagOf(each),
      behindOf(each),
      ...[
        each.in_flight,
        each.accepted,
        redelivered,
        isReported ? each.rejected + each.given_up : null,
        deadLetters,
      ].map((value) => orUnknown(value, count)),
    ],
  };
}

function memberRow(member) {
  const {member_id: id, host, assignment} = member;
  const assigned = assignment.map(({topic, partitions}) => [
    topicLink(topic),
    ` ${ranges(partitions)}`,
  ]);
  return {
    key: id,
    cells: [
      [{...name(memberName(id, member)), title: id}, onPhone(host)],
      name(host),
      assigned.length > 0 ? separated(assigned, '; ') : quiet('none'),
    ],
  };
}

function showGroup(described) {
  const {coordinator, protocol, members, partitions, rebalances, is_share: isShare} = described;
  const facts = [
    groupState(described),
    [isShare ? 'backlog: ' : 'lag: ', lagOf(described)],
    coordinator !== null && ['coordinator: ', brokerLink(coordinator, `broker ${coordinator}`)],
    isShare ? 'share group' : `${described.type} protocol`,
    protocol && ['assignor: ', name(protocol)],
    {text: 'Explain', link: withQuery('explain', {group})},
  ];
  show(at('group-facts'), separated(facts, ' · '));
  at('group-incomplete').hidden = !described.is_incomplete;
  show(at('group-incomplete'), `The figures are incomplete. ${described.incomplete_reason}`);

  const byId = new Map(members.map((each) => [each.member_id, each]));
  const notKnown = described.is_stale && 'This is unknown while the coordinator is unavailable.';
  at('group-queue').hidden = !isShare;
  at('group-partitions').hidden = at('group-rebalances').hidden = isShare;
  const total = described.partitions_total;
  if (isShare) {
    queueTable.show(partitions.map(queueRow), {
      total,
      empty: notKnown || 'The group has not read any partition.',
      note: total > 0 && COUNTS_NOTE,
    });
  } else {
    partitionTable.show(
      partitions.map((each) => partitionRow(each, byId)),
      {total, empty: notKnown || 'The group has committed no offsets.'},
    );
  }
  memberTable.show(members.map(memberRow), {
    total: described.members_total,
    empty: notKnown || 'The group has no members.',
  });
  const rows = (rebalances ?? []).map(({at_ms: time, cause}, i) => ({
    key: i,
    cells: [dateAndTime(time), name(cause)],
  }));
  const none = rebalances
    ? 'The current coordinator has seen no rebalance.'
    : 'The coordinator does not report rebalances.';
  rebalanceTable.show(rows, {empty: notKnown || none});
}

function load() {
  const limit = Math.max(partitionTable.limit, queueTable.limit, memberTable.limit);
  return loader.load(ask('api/group', {group, limit}), showGroup);
}

export const groupPage = {
  place: at('group-page'),
  title: () => group,

  open(address) {
    group = address.get('group');
    show(at('group-name'), name(group));
    loader.clear();
  },

  refresh: load,
};
