// The page of the balancer: each broker's share, the moves and the partitions that cannot move.
import {DISK_FULL_PERCENT, brokerLink, name, onPhone, quiet, topicLink} from './cells.js';
import {Loader, ask} from './requests.js';
import {Table, at, separated, show, showEach} from './rows.js';
import {bytes, bytesPerSecond, count, counted, duration} from './words.js';

const STATES = {
  idle: 'idle',
  working: 'working',
  waiting: 'waiting',
  paused: {text: 'paused', kind: 'poor'},
  blocked: {text: 'blocked', kind: 'bad'},
};

let report = null; // the response of /api/balance

const brokerTable = new Table(
  at('balance-brokers'),
  'Shares of the brokers',
  [
    ['Broker'],
    ['Replicas', 'number'],
    ['Leaders', 'number'],
    ['Size', 'number wide'],
    ['Traffic', 'number wide'],
    ['Disk', 'number'],
  ],
  showReport,
);
const blockedTable = new Table(
  at('balance-blocked'),
  'Partitions that cannot move',
  [['Partition'], ['Reason to move', 'wide'], ['Obstacle']],
  load,
);
const moveTable = new Table(
  at('balance-moves'),
  'Moves',
  [['Partition'], ['Replicas', 'wide'], ['Reason', 'wide'], ['Size', 'number'], ['Progress']],
  load,
);
const loader = new Loader(at('balance-content'));

const bar = (fraction) => ({text: '', kind: 'bar', fraction: Math.round(100 * fraction) / 100});
const partitionLink = (of) => ({...topicLink(of.topic), text: `${of.topic}-${of.partition}`});

function brokerRow(broker, largest) {
  const {id, rack, now, after, disk_percent: disk} = broker;
  const isDown = !broker.is_live && !broker.may_stop;
  const remarks = [
    isDown && {text: 'down', kind: 'bad'},
    broker.is_decommissioned && 'decommissioned',
    broker.is_in_maintenance && 'in maintenance',
    broker.may_stop && (broker.is_live ? 'may be switched off' : 'switched off'),
    rack && {text: rack, kind: 'name quiet'},
  ];
  const change = (key, format) => {
    const [before, later] = [format(now[key]), format(after[key])];
    return before === later ? before : [before, {text: ` → ${later}`, kind: 'quiet after'}];
  };
  const share = (key, format) => [
    change(key, format),
    {...bar(now[key] / (largest[key] || 1)), kind: 'bar wide'},
  ];
  return {
    key: id,
    kind: isDown ? 'broken' : '',
    needsAttention: isDown || broker.is_decommissioned || broker.is_in_maintenance,
    cells: [
      [
        {...brokerLink(id, `Broker ${id}`), kind: 'nowrap'},
        ' ',
        separated(remarks),
        onPhone(bytes(now.bytes)),
      ],
      share('replicas', count),
      share('leaders', count),
      share('bytes', bytes),
      share('traffic', bytesPerSecond),
      disk < 0 ? '–' : {text: `${disk} %`, kind: disk >= DISK_FULL_PERCENT ? 'bad' : ''},
    ],
  };
}

function progressOf({is_running: isRunning, bytes: all, copied_bytes: copied, stall}) {
  if (!isRunning) return quiet('queued');
  const done = all > 0 ? Math.min(copied / all, 1) : 0;
  return [
    {text: all > 0 ? `${Math.floor(100 * done)} %` : 'running', kind: 'nowrap'},
    bar(done),
    stall ? {text: `Stalled: ${stall}`, kind: 'poor name stall'} : '',
  ];
}

function moveRow(move) {
  const route = move.to_dir
    ? `broker ${move.to[0]}: ${move.from_dir} → ${move.to_dir}`
    : `${move.from.join(', ')} → ${move.to.join(', ')}`;
  const link = partitionLink(move);
  return {
    key: `${link.text} ${route}`,
    cells: [[link, onPhone(route)], name(route), move.reason, bytes(move.bytes), progressOf(move)],
  };
}

function blockedRow({reason, message, ...partition}) {
  const link = partitionLink(partition);
  return {key: `${link.text} ${reason} ${message}`, cells: [link, reason, name(message)]};
}

function showFacts() {
  const {state, progress, is_automatic: isAutomatic, throttle} = report;
  const isMoving = progress.moves_left > 0;
  const facts = [
    STATES[state] ?? state,
    `mode: ${isAutomatic ? 'auto' : 'manual'}`,
    isMoving && `${counted(progress.moves_left, 'move')} and ${bytes(progress.bytes_left)} left`,
    isMoving && `${count(progress.moves_done)} done`,
    progress.moves_stalled > 0 && {text: `${count(progress.moves_stalled)} stalled`, kind: 'poor'},
    progress.moves_running > 0 && `copying ${bytesPerSecond(progress.bytes_per_second)}`,
    state === 'working' && progress.seconds_left > 0 && `about ${duration(progress.seconds_left)}`,
    isMoving && throttle > 0 && `throttle: ${bytesPerSecond(throttle)} per broker`,
  ];
  show(at('balance-facts'), separated(facts, ' · '));
  const notes = report.notes.map((text, key) => ({key, text}));
  showEach(at('balance-notes'), 'li', notes, (item, {text}) => {
    item.className = text.startsWith('Automatic repair has stopped') ? 'box warning' : 'box';
    show(item, text);
  });
}

function showReport() {
  const {brokers, moves, blocked, progress} = report;
  showFacts();
  const largest = {};
  for (const key of ['replicas', 'leaders', 'bytes', 'traffic'])
    largest[key] = Math.max(...brokers.map(({now}) => now[key]));
  const rows = brokers.map((each) => brokerRow(each, largest));
  if (rows.length > brokerTable.limit) rows.sort((a, b) => b.needsAttention - a.needsAttention);
  brokerTable.show(rows, {
    note: progress.moves_left > 0 && 'A figure after an arrow applies once all moves are complete.',
  });
  at('balance-blocked').hidden = blocked.length === 0;
  blockedTable.show(blocked.slice(0, blockedTable.limit).map(blockedRow), {
    total: Math.max(progress.partitions_blocked, blocked.length),
  });
  moveTable.show(moves.slice(0, moveTable.limit).map(moveRow), {
    total: Math.max(progress.moves_left, moves.length),
    empty: 'The balancer has no moves. The command “quokka balance” shows what it would move.',
  });
}

function load() {
  const limit = Math.max(moveTable.limit, blockedTable.limit);
  return loader.load(ask('api/balance', {limit}), (response) => {
    report = response;
    showReport();
  });
}

export const balancePage = {
  place: at('balance-page'),
  title: () => 'Balance',
  open: () => loader.clear(),
  refresh: load,
};
