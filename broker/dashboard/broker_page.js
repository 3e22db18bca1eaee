// The page of one broker: its plots, its replicas by topic, its log directories and its listeners.
import {
  addressesOf,
  brokerFailure,
  brokerRemarks,
  diskUsage,
  name,
  orUnknown,
  outOfSyncCell,
  topicLink,
} from './cells.js';
import {HistoryPlots} from './history_plots.js';
import {failoverFindingsOf, hasFailedDisk, hasHungDisk, known} from './known.js';
import {Loader, ask} from './requests.js';
import {Table, at, separated, show, showEach} from './rows.js';
import {bytes, count, dateAndTime} from './words.js';

let broker = null;
let described = null; // the response of /api/broker

const plots = new HistoryPlots(at('broker-plots-section'));
const topicTable = new Table(
  at('broker-topics'),
  'Replicas by topic',
  [
    ['Topic'],
    ['Replicas', 'number'],
    ['Leaders', 'number wide'],
    ['Out of sync', 'number'],
    ['Size', 'number'],
  ],
  load,
);
const directoryTable = new Table(
  at('broker-directories'),
  'Log directories',
  [
    ['Path'],
    ['Replicas', 'number wide'],
    ['Size', 'number'],
    ['Free', 'number'],
    ['Disk', 'number'],
  ],
  showBroker,
);
const listenerTable = new Table(
  at('broker-listeners'),
  'Listeners',
  [['Listener'], ['Address']],
  showBroker,
);
const loader = new Loader(at('broker-content'));

function directoryRow({path, is_offline: isOffline, replicas, ...sizes}) {
  const {total_bytes: all, usable_bytes: free} = sizes;
  const figures = isOffline
    ? ['–', '–', '–', {text: 'failed', kind: 'bad'}]
    : [
        count(replicas),
        bytes(sizes.bytes),
        free === null ? '–' : bytes(free),
        diskUsage(all, free),
      ];
  return {key: path, kind: isOffline ? 'broken' : '', cells: [name(path), ...figures]};
}

function topicRow({topic, replicas, leaders, out_of_sync: outOfSync, bytes: size}) {
  return {
    key: topic,
    cells: [
      topicLink(topic),
      count(replicas),
      count(leaders),
      outOfSyncCell(described.broker, outOfSync),
      orUnknown(size, bytes),
    ],
  };
}

function showFailoverFindings() {
  const findings = failoverFindingsOf(described.broker).map((each, key) => ({...each, key}));
  showEach(at('broker-failovers'), 'li', findings, (item, {severity, cause, advice}) => {
    item.className = `box ${severity}`;
    show(item, separated([cause, advice], ' '));
  });
}

function showBroker() {
  if (!described) return;
  const {is_live: isLive, registered_ms: since, rack, log_dirs: directories} = described;
  const facts = [
    !brokerFailure(described.broker, isLive) && 'up',
    ...brokerRemarks(described.broker, isLive),
    hasHungDisk(described.broker) && {text: 'a disk hangs', kind: 'bad'},
    hasFailedDisk(described.broker) && {text: 'a log directory has failed', kind: 'bad'},
    isLive && since !== null && `registered at ${dateAndTime(since)}`,
    described.is_controller && 'controller',
    described.is_quokka === false && 'runs Apache Kafka',
    rack && ['rack: ', name(rack)],
  ];
  show(at('broker-facts'), separated(facts, ' · '));
  showFailoverFindings();
  topicTable.show(described.topics.map(topicRow), {
    total: described.topics_total,
    empty: 'The broker has no replicas.',
  });
  directoryTable.show((directories ?? []).map(directoryRow), {
    note: described.log_dirs_error && {text: described.log_dirs_error, kind: 'poor'},
  });
  const entry = known.cluster.brokers.find((each) => each.broker === described.broker);
  const rows = addressesOf(entry).map(({listener, host, port}) => ({
    key: listener,
    cells: [name(listener), name(`${host}:${port}`)],
  }));
  listenerTable.show(rows, {empty: 'The listeners are unknown while the broker is down.'});
}

function load() {
  return loader.load(ask('api/broker', {broker, limit: topicTable.limit}), (response) => {
    described = response;
    showBroker();
  });
}

export const brokerPage = {
  place: at('broker-page'),
  title: () => `Broker ${broker}`,

  open(address) {
    broker = address.get('broker');
    described = null;
    show(at('broker-name'), this.title());
    loader.clear();
    plots.loader.clear();
  },

  reportChanged: showBroker,
  refresh: (histories) => Promise.all([load(), plots.refresh(histories, Number(broker))]),
};
