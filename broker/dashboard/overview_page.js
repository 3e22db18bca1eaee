// The overview: the plots of the cluster, and the tables of topics, groups and brokers.
import {
  PARTITION_STATES,
  addressesOf,
  atLeast,
  behindOf,
  brokerFailure,
  brokerLink,
  brokerRemarks,
  diskUsage,
  groupCell,
  groupState,
  lagOf,
  name,
  orUnknown,
  outOfSyncCell,
  quiet,
  topicLink,
  topicState,
} from './cells.js';
import {HistoryPlots, LINK_PLOTS} from './history_plots.js';
import {affectedBy, hasFailedDisk, hasHungDisk, isSilent, known} from './known.js';
import {askLinks, rolesOf} from './links_page.js';
import {Loader, ask} from './requests.js';
import {Table, at, separated, show, showEach} from './rows.js';
import {bytesPerSecond, count, counted, perSecond} from './words.js';

const MIRROR = 'read-only mirror';

let search = '';
let topics = null; // the response of /api/topics
let groups = null; // the response of /api/groups
let pendingLinks = null; // the request for /api/links that is in flight
let readOnly = new Map(); // maps a topic that rejects writes to the reason

const plots = new HistoryPlots(at('plots-section'));
const linkPlots = new HistoryPlots(at('standby-plots'), LINK_PLOTS);
const topicTable = new Table(
  at('topics'),
  'Topics',
  [
    ['Topic'],
    ['Records in', 'number'],
    ['Bytes in', 'number wide'],
    ['Partitions', 'number wide'],
    ['State'],
  ],
  loadTopics,
);
const groupTable = new Table(
  at('groups'),
  'Groups',
  [
    ['Group'],
    ['State', 'wide'],
    ['Members', 'number wide'],
    ['Lag', 'number'],
    ['Behind', 'number'],
  ],
  showGroups,
);
const brokerTable = new Table(
  at('brokers'),
  'Brokers',
  [
    ['Broker'],
    ['Address', 'wide'],
    ['Leaders', 'number'],
    ['Replicas', 'number wide'],
    ['Out of sync', 'number'],
    ['Disk', 'number'],
  ],
  showBrokers,
);
const topicLoader = new Loader(at('topics'));
const groupLoader = new Loader(at('groups'));
const linkLoader = new Loader(at('roles'));

function showLinks(links) {
  const items = links.map((link) => ({key: link.name, link}));
  showEach(at('roles'), 'li', items, (item, {link}) => {
    item.className = 'box';
    show(item, [rolesOf(link), ' · ', {...name(`Link ${link.name}`), link: '#links'}]);
  });
  at('standby-history').hidden = links.every((link) => link.mirrored_topics.length === 0);
  readOnly = new Map(
    links.flatMap((link) => [
      ...link.mirrored_topics.map((topic) => [topic, MIRROR]),
      ...link.fenced_topics.map((topic) => [topic, 'fenced']),
    ]),
  );
  showTopics();
}

function showFacts() {
  const {brokers, controller, topics: topicCount, partitions} = known.cluster;
  const up = brokers.filter(({broker, is_live: isLive}) => isLive && !isSilent(broker)).length;
  const facts = [
    up === brokers.length ? counted(up, 'broker') : `${up} of ${brokers.length} brokers up`,
    controller < 0 ? 'no controller' : `controller ${controller}`,
    counted(topicCount, 'topic'),
    counted(partitions, 'partition'),
  ];
  show(at('facts'), separated(facts));
}

function showTopics() {
  if (!topics) return;
  const [unreachable, delaying] = ['leader-silent', 'follower-silent'].map(affectedBy);
  const copied = affectedBy('copying');
  const isIncomplete = topics.rates_are_incomplete;
  const rate = (value, format) =>
    value === 0 ? quiet(isIncomplete ? '–' : '0') : atLeast(value, format, isIncomplete);
  const rows = topics.topics.map((each) => {
    const lacking = each.under_replicated - each.under_min_isr;
    const copying = Math.min(lacking, copied.get(each.topic) ?? 0);
    const state = topicState({
      offline: each.leaderless,
      'leader-silent': unreachable.get(each.topic),
      'follower-silent': delaying.get(each.topic),
      'under-min-isr': each.under_min_isr,
      'under-replicated': lacking - copying,
      copying,
    });
    // The rates count only the writes of producers.
    const isMirror = readOnly.get(each.topic) === MIRROR;
    // "In sync" is about the replicas, but would be read as "in sync with the source".
    const hidesState = isMirror && state[0] === PARTITION_STATES['in-sync'];
    return {
      key: each.topic,
      kind: state[0].kind === 'bad' ? 'broken' : '',
      cells: [
        topicLink(each.topic),
        isMirror ? quiet('–') : rate(each.records_per_second, perSecond),
        isMirror ? quiet('–') : rate(each.bytes_per_second, bytesPerSecond),
        count(each.partitions),
        separated([readOnly.get(each.topic), !hidesState && state]),
      ],
    };
  });
  topicTable.show(rows, {
    total: topics.found,
    empty: topics.total === 0 ? 'There are no topics yet.' : 'No topic matches the search.',
    note: isIncomplete && {
      text: 'The rates are incomplete, because some brokers have not reported all of theirs.',
      kind: 'poor',
    },
  });
}

function loadTopics() {
  return topicLoader.load(ask('api/topics', {limit: topicTable.limit, search}), (response) => {
    topics = response;
    showTopics();
  });
}

function showGroups() {
  if (!groups) return;
  const found = groups.groups.filter(({group}) =>
    group.toLowerCase().includes(search.toLowerCase()),
  );
  found.sort(
    (a, b) =>
      b.is_incomplete - a.is_incomplete ||
      (b.lag_seconds ?? 0) - (a.lag_seconds ?? 0) ||
      (b.lag ?? 0) - (a.lag ?? 0) ||
      (a.group < b.group ? -1 : 1),
  );
  const rows = found.map((each) => ({
    key: each.group,
    cells: [
      groupCell(each),
      groupState(each),
      orUnknown(each.members, count),
      lagOf(each),
      behindOf(each),
    ],
  }));
  const warnings = [
    groups.incomplete_reason,
    found.some((each) => each.is_incomplete) && 'A figure with ≥ may be higher.',
  ].filter(Boolean);
  groupTable.show(rows, {
    empty: search
      ? 'No group matches the search.'
      : !groups.is_incomplete && 'There are no groups.',
    note: warnings.length > 0 && {text: warnings.join(' '), kind: 'poor'},
  });
}

function brokerRow(entry) {
  const {broker, is_live: isLive, rack, ...counts} = entry;
  const failure = brokerFailure(broker, isLive);
  const diskFault = hasFailedDisk(broker) ? 'failed' : hasHungDisk(broker) && 'hangs';
  const {disk_bytes: all, disk_free_bytes: free} = known.histories.get(broker)?.at(-1) ?? {};
  const disk = diskFault ? {text: diskFault, kind: 'bad'} : diskUsage(all, free);
  const remarks = [
    ...brokerRemarks(broker, isLive),
    isLive && broker === known.cluster.controller && quiet('controller'),
  ];
  return {
    key: broker,
    kind: failure || diskFault ? 'broken' : '',
    cells: [
      [{...brokerLink(broker, `Broker ${broker}`), kind: 'nowrap'}, ' ', separated(remarks)],
      [
        name(
          addressesOf(entry)
            .map(({host, port}) => `${host}:${port}`)
            .join(', ') || '–',
        ),
        rack ? [' ', {text: rack, kind: 'name quiet'}] : '',
      ],
      count(counts.leaders),
      count(counts.replicas),
      outOfSyncCell(broker, counts.out_of_sync),
      failure ? '–' : disk,
    ],
  };
}

function showBrokers() {
  const rows = known.cluster.brokers.map(brokerRow);
  // A broken broker must not be cut off the end of a long table.
  if (rows.length > brokerTable.limit) rows.sort((a, b) => b.kind.localeCompare(a.kind));
  brokerTable.show(rows);
}

export const overviewPage = {
  place: at('overview-page'),
  title: () => '',

  open(address) {
    this.search(address.get('search') ?? '');
  },

  search(text) {
    // The results of a search must be visible without scrolling past the plots.
    this.place.classList.toggle('searching', text !== '');
    if (text === search) return;
    search = text;
    showGroups();
    loadTopics();
  },

  reportChanged() {
    showFacts();
    showBrokers();
    showTopics();
  },

  async refresh(histories) {
    this.reportChanged();
    // A controller that hangs must not delay the next refresh.
    pendingLinks ??= linkLoader
      .load(askLinks({limit: 0}), showLinks)
      .finally(() => (pendingLinks = null));
    await Promise.all([
      plots.refresh(histories).then(showBrokers),
      // The request for the histories also updates the broker's topic rates.
      Promise.allSettled([histories]).then(loadTopics),
      linkPlots.refresh(histories),
      groupLoader.load(ask('api/groups'), (response) => {
        groups = response;
        showGroups();
      }),
    ]);
  },
};
