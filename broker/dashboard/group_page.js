// The page of one consumer group: its lag by partition, its members and its recent rebalances.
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
import {count, dateAndTime, ranges} from './words.js';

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
  const {coordinator, protocol, members, partitions, rebalances} = described;
  const facts = [
    groupState(described),
    ['lag: ', lagOf(described)],
    coordinator !== null && ['coordinator: ', brokerLink(coordinator, `broker ${coordinator}`)],
    `${described.type} protocol`,
    protocol && ['assignor: ', name(protocol)],
    {text: 'Explain', link: withQuery('explain', {group})},
  ];
  show(at('group-facts'), separated(facts, ' · '));
  at('group-incomplete').hidden = !described.is_incomplete;
  show(at('group-incomplete'), `The figures are incomplete. ${described.incomplete_reason}`);

  const byId = new Map(members.map((each) => [each.member_id, each]));
  const notKnown = described.is_stale && 'This is unknown while the coordinator is unavailable.';
  partitionTable.show(
    partitions.map((each) => partitionRow(each, byId)),
    {total: described.partitions_total, empty: notKnown || 'The group has committed no offsets.'},
  );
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
  const limit = Math.max(partitionTable.limit, memberTable.limit);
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
