// The page of one topic: its partitions, the groups that read it, its configs and its records.
import {
  PARTITION_STATES,
  addressOf,
  atLeast,
  behindOf,
  brokerLink,
  groupCell,
  groupState,
  lagOf,
  name,
  orUnknown,
  quiet,
  topicState,
  unknown,
} from './cells.js';
import {isOnlyCopying, isSilent} from './known.js';
import {askLinks, readOnlyNotice} from './links_page.js';
import {recordViewer} from './record_viewer.js';
import {Loader, RequestFailed, ask, withQuery} from './requests.js';
import {Table, at, separated, show} from './rows.js';
import {bytes, count, counted, duration} from './words.js';

let topic = null;
let showsRecords = false;
let described = null; // the response of /api/topic
let groups = null; // the response of /api/groups
let mirrorLink = null; // the entry of /api/links that mirrors or has fenced the topic

const partitionTable = new Table(
  at('topic-partitions'),
  'Partitions',
  [
    ['Partition'],
    ['State'],
    ['Leader'],
    ['Replicas'],
    ['Start offset', 'number wide'],
    ['End offset', 'number'],
    ['Size', 'number wide'],
  ],
  loadTopic,
);
const groupTable = new Table(
  at('topic-groups'),
  'Groups that read it',
  [['Group'], ['State', 'wide'], ['Lag', 'number'], ['Behind', 'number']],
  showGroups,
);
const configTable = new Table(
  at('topic-configs'),
  'Configs that differ from the defaults',
  [['Config'], ['Value'], ['Instead of', 'wide'], ['Set on']],
  showTopic,
);
const topicLoader = new Loader(at('topic-content'));
const groupLoader = new Loader(at('topic-groups'));

function stateOf({state, leader, isr, replicas}) {
  if (isSilent(leader)) return 'leader-silent';
  const isWritable = ['in-sync', 'under-replicated'].includes(state);
  if (isWritable && isr.some(isSilent)) return 'follower-silent';
  const isCopied = replicas.every((id) => isr.includes(id) || isOnlyCopying(id));
  return state === 'under-replicated' && isCopied ? 'copying' : state;
}

function partitionRow(each) {
  const {partition, leader, replicas, isr} = each;
  const state = PARTITION_STATES[stateOf(each)];
  const isCopied = state === PARTITION_STATES.copying;
  const missing = isCopied
    ? {kind: 'quiet', title: 'This new replica is copying the partition.'}
    : {kind: 'poor missing', title: 'This replica is not in sync.'};
  const replica = (id) =>
    isr.includes(id) && !each.offline_replicas.includes(id)
      ? brokerLink(id)
      : {...brokerLink(id), ...missing};
  const hasRecords = described.records_access !== 'off' && leader !== null;
  const records = addressOf({topic, view: 'records', partition});
  return {
    key: partition,
    kind: state.kind === 'bad' ? 'broken' : '',
    cells: [
      hasRecords ? {text: partition, link: records, title: 'Show its records'} : partition,
      separated([state, each.is_reassigning && !isCopied && 'reassigning']),
      leader === null ? {text: 'none', kind: 'bad'} : brokerLink(leader),
      separated(replicas.map(replica)),
      orUnknown(each.log_start, count),
      orUnknown(each.log_end, count),
      'remote_bytes' in each
        ? `${bytes(each.bytes)} local, ${bytes(each.remote_bytes)} remote`
        : orUnknown(each.bytes, bytes),
    ],
  };
}

// Adds the readable form to a time or a size: '86400000 (24 h)'.
function configValue(key, value) {
  if (value === null) return '–';
  const number = Number(value);
  const format = key.endsWith('.ms') ? (ms) => duration(ms / 1000) : key.endsWith('bytes') && bytes;
  const isReadable = format && number >= 1000 && Number.isSafeInteger(number);
  return [
    name(value),
    isReadable ? [' ', {text: `(${format(number)})`, kind: 'quiet nowrap'}] : '',
  ];
}

function showFacts() {
  const {total, partitions, is_incomplete: isIncomplete} = described;
  const counts = {};
  for (const each of partitions) counts[stateOf(each)] = (counts[stateOf(each)] ?? 0) + 1;
  // Unhealthy partitions come first, so more of them may follow if the last one is unhealthy.
  const isCut = partitions.length < total && partitions.at(-1).state !== 'in-sync';
  // Configs that could not be read make the page incomplete, but not the totals.
  const lacksPartitions =
    isIncomplete && (described.configs !== null || partitions.some((each) => each.bytes === null));
  const isTiered = 'remote_bytes' in described;
  const facts = [
    [counted(total, 'partition'), ': ', isCut ? 'at least ' : '', topicState(counts)],
    ['min.insync.replicas: ', orUnknown(described.min_insync_replicas, count)],
    ['records: ', atLeast(described.records, count, lacksPartitions)],
    [isTiered ? 'local size: ' : 'size: ', atLeast(described.bytes, bytes, lacksPartitions)],
    isTiered && ['remote size: ', atLeast(described.remote_bytes, bytes, lacksPartitions)],
    {text: 'Explain', link: withQuery('explain', {topic})},
  ];
  show(at('topic-facts'), separated(facts, ' · '));
  at('topic-incomplete').hidden = !isIncomplete;
  show(at('topic-incomplete'), `The figures are incomplete. ${described.incomplete_reason}`);
}

function showTopic() {
  if (!described) return;
  showFacts();
  const hasMissing = described.partitions.some(
    (each) => each.state !== 'in-sync' && stateOf(each) !== 'copying',
  );
  partitionTable.show(described.partitions.map(partitionRow), {
    total: described.total,
    note: hasMissing && 'Replicas that are struck through are not in sync.',
  });
  const rows = (described.configs ?? []).map(({name: key, value, default: standard, source}) => ({
    key,
    cells: [name(key), configValue(key, value), configValue(key, standard), quiet(source)],
  }));
  configTable.show(rows, {
    empty: described.configs ? 'All configs have their default values.' : unknown,
  });
}

function showGroups() {
  const rows = groups.groups.flatMap((group) => {
    const read = group.topics.find((each) => each.topic === topic);
    if (!read) return [];
    return {
      key: group.group,
      cells: [groupCell(group), groupState(group), lagOf(read), behindOf(read)],
    };
  });
  groupTable.show(rows, {
    empty: !groups.is_incomplete && 'No group reads this topic.',
    note: groups.is_incomplete && {text: groups.incomplete_reason, kind: 'poor'},
  });
}

function loadTopic() {
  return topicLoader.load(ask('api/topic', {topic, limit: partitionTable.limit}), (response) => {
    described = response;
    showTopic();
    if (showsRecords) recordViewer.topicLoaded(response);
  });
}

function loadGroups() {
  return groupLoader.load(ask('api/groups'), (response) => {
    groups = response;
    showGroups();
  });
}

function showMirror() {
  const {severity, text} = mirrorLink ? readOnlyNotice(mirrorLink, topic) : {};
  Object.assign(at('topic-mirror'), {hidden: !text, className: `box ${severity ?? ''}`});
  if (text) show(at('topic-mirror'), text);
}

// Only the protection needs the controller, so the page of an ordinary topic does not ask it.
async function loadMirror() {
  const asked = topic;
  const blocksWrites = (each) => [...each.mirrored_topics, ...each.fenced_topics].includes(asked);
  let link = mirrorLink;
  try {
    link ??= (await ask('api/links', {topic: asked, lag: false})).links.find(blocksWrites);
    if (link) link = (await askLinks({topic: asked, link: link.name})).find(blocksWrites);
  } catch (error) {
    if (!(error instanceof RequestFailed)) throw error;
    if (link) link.failure = `These figures are outdated. ${error.message}`;
  }
  if (asked !== topic) return;
  mirrorLink = link;
  showMirror();
}

export const topicPage = {
  place: at('topic-page'),
  title: () => topic,

  open(address) {
    if (address.get('topic') !== topic) {
      topic = address.get('topic');
      described = mirrorLink = null;
      showMirror();
      topicLoader.clear();
      groupLoader.clear();
    }
    showsRecords = address.get('view') === 'records';
    show(at('topic-name'), name(topic));
    const tab = (text, view) => ({
      text,
      link: addressOf({topic, view}),
      kind: showsRecords === (view === 'records') ? 'current' : '',
    });
    show(at('topic-tabs'), [tab('Details'), tab('Records', 'records')]);
    at('topic-details').hidden = showsRecords;
    at('records').hidden = !showsRecords;
    if (showsRecords) recordViewer.open(address);
  },

  reportChanged: showTopic,
  refresh: () => Promise.all([loadTopic(), loadMirror(), showsRecords || loadGroups()]),
};
