// Polls the broker every few seconds and shows the responses. The URL fragment keeps the search and
// the expanded rows: #search=orders&topic=orders-eu&broker=2.
import {samplesOf, together} from './figures.js';
import {Plots} from './plots.js';
import {innerTable, show, showRows} from './rows.js';
import {
  amount,
  bytes,
  bytesPerSecond,
  clockWithSeconds,
  count,
  counted,
  duration,
  milliseconds,
  percent,
  perSecond,
} from './words.js';

const INTERVAL = 5000,
  PATIENCE = 10000;
const ROWS = 50,
  ROWS_MAX = 1000,
  PROBLEMS = 5;
const HOUR = 3600e3;

const at = (id) => document.getElementById(id);
const name = (text) => ({text, kind: 'name'});

const opened = {topic: new Set(), group: new Set()};
const rowsShown = {topics: ROWS, groups: ROWS, problems: PROBLEMS};
let search = '';
let cluster = null,
  problems = [],
  groups = null,
  topics = null;
const histories = new Map(); // broker to its samples of the last hour
let interval = 10000; // between samples
let plotted = ''; // the broker in the plots; '' for all
let heardAt = null; // the last time that the broker answered
let lookedAt = Date.now(); // when the page became visible; a hidden page does not poll

const tail = (column) => [
  {column: `${column}_p50`, name: 'median', tone: 'first'},
  {column: `${column}_p99`, name: 'p99', tone: 'second'},
];
const plots = new Plots(at('plots'), [
  {
    title: 'Records in',
    format: perSecond,
    tick: amount,
    leastTop: 3,
    lines: [{column: 'records_in', name: '', tone: 'first'}],
  },
  {
    title: 'Traffic',
    format: bytesPerSecond,
    tick: bytes,
    leastTop: 3000,
    lines: [
      {column: 'bytes_in', name: 'in', tone: 'first'},
      {column: 'bytes_out', name: 'out', tone: 'second'},
    ],
  },
  {
    title: 'Produce time',
    format: milliseconds,
    tick: milliseconds,
    leastTop: 3,
    lines: tail('produce_ms'),
  },
  {
    title: 'Fetch time',
    format: milliseconds,
    tick: milliseconds,
    leastTop: 3,
    lines: tail('fetch_ms'),
  },
  {
    title: 'Requests',
    format: perSecond,
    tick: amount,
    leastTop: 3,
    lines: [
      {column: 'failed_produce_requests', name: 'refused', tone: 'first'},
      {column: 'throttled_requests', name: 'throttled', tone: 'second'},
    ],
  },
  {
    title: 'CPU',
    format: percent,
    tick: percent,
    leastTop: 30,
    lines: [
      {column: 'cpu_percent', name: '', tone: 'first'},
      {column: 'memory_bytes', name: 'memory', format: bytes},
    ],
  },
]);

class Refused extends Error {}

async function ask(path) {
  // Not relative to the page: its address may have a password in it, which fetch() refuses.
  const answer = await fetch(new URL(path, location.origin + location.pathname), {
    signal: AbortSignal.timeout(PATIENCE),
  });
  if (!answer.ok)
    throw new Refused(
      (await answer.text()).trim() || `The broker answers with status ${answer.status}.`,
    );
  return answer.json();
}

// --- Health

function verdictOf() {
  const down = cluster.brokers.filter((broker) => !broker.is_live).map(({broker}) => broker);
  const {leaderless, under_replicated: behind} = cluster;
  const ofSeverity = (wanted) => problems.filter(({severity}) => severity === wanted).length;
  const [errors, warnings] = [ofSeverity('error'), ofSeverity('warning')];
  if (leaderless)
    return ['bad', `${counted(leaderless, 'partition has', 'partitions have')} no leader`];
  if (errors) return ['bad', counted(errors, 'problem affects clients', 'problems affect clients')];
  if (down.length)
    return [
      'poor',
      down.length === 1 ? `Broker ${down[0]} is down` : `Brokers ${down.join(', ')} are down`,
    ];
  if (behind)
    return ['poor', `${counted(behind, 'partition lacks', 'partitions lack')} a replica in sync`];
  if (warnings) return ['poor', counted(warnings, 'warning')];
  return ['good', 'The cluster is healthy'];
}

// A broker that is down harms hundreds of partitions in the same way: show them as one problem.
function alike(all) {
  const groupsOf = new Map();
  for (const each of all) {
    const key = JSON.stringify([each.severity, each.kind, each.advice || each.cause]);
    if (!groupsOf.has(key)) groupsOf.set(key, {...each, more: -1});
    ++groupsOf.get(key).more;
  }
  return [...groupsOf.values()];
}

function showMore(place, hidden, what) {
  place.hidden = hidden <= 0;
  place.textContent = what;
}

function showHealth() {
  if (!cluster) return;
  const [tone, verdict] = verdictOf();
  at('health').className = tone;
  show(at('verdict'), verdict);
  document.title = tone === 'good' ? 'Quokka' : `${verdict} – Quokka`;
  const live = cluster.brokers.filter((broker) => broker.is_live).length;
  show(
    at('facts'),
    `${counted(live, 'broker')}, ` +
      `${cluster.controller < 0 ? 'no controller' : `controller ${cluster.controller}`}, ` +
      `${counted(cluster.topics, 'topic')}, ${counted(cluster.partitions, 'partition')}`,
  );
  show(at('version'), cluster.version);
  show(at('place'), [
    {text: 'cluster ', kind: 'wide'},
    name(cluster.cluster_id),
    ` from broker ${cluster.broker}`,
  ]);

  const all = alike(problems);
  const list = at('problems');
  while (list.children.length > Math.min(all.length, rowsShown.problems)) list.lastChild.remove();
  all.slice(0, rowsShown.problems).forEach((each, i) => {
    const item = list.children[i] ?? list.appendChild(document.createElement('li'));
    item.className = each.severity;
    const age =
      each.since_ms === null
        ? ''
        : `for ${duration(Math.max(0, cluster.now_ms - each.since_ms) / 1000)}`;
    show(item, [
      {text: each.severity, kind: 'severity'},
      ' ',
      {text: each.subject, kind: 'name subject'},
      each.more ? ` and ${count(each.more)} more` : '',
      ' ',
      {text: age, kind: 'quiet'},
      {text: each.cause, kind: 'cause'},
      ' ',
      {text: each.advice, kind: 'advice'},
    ]);
  });
  showMore(at('more-problems'), all.length - rowsShown.problems, `Show all ${count(all.length)}`);
}

// --- Plots

function showPlots() {
  const choice = at('plotted');
  const brokers = [...histories.keys()].sort((a, b) => a - b);
  if (choice.options.length !== brokers.length + 1) {
    choice.replaceChildren(
      new Option('all brokers', ''),
      ...brokers.map((broker) => new Option(`broker ${broker}`, broker)),
    );
    choice.value = plotted;
  }
  const samples = plotted
    ? (histories.get(Number(plotted)) ?? [])
    : together([...histories.values()], interval);
  plots.update(samples, cluster.now_ms, interval);
  const isOfMany = !plotted && brokers.length > 1;
  show(
    at('plots-note'),
    samples.length === 0
      ? 'The first figures come within 20 seconds.'
      : isOfMany
        ? 'Times are those of the slowest broker, CPU that of the busiest.'
        : '',
  );
}

// --- Brokers

function diskOf(broker) {
  const {disk_bytes: all, disk_free_bytes: free} = histories.get(broker)?.at(-1) ?? {};
  if (!all) return '–';
  const full = Math.round(100 * (1 - free / all));
  return {
    text: `${full} %`,
    kind: full >= 95 ? 'bad' : full >= 85 ? 'poor' : '',
    title: `${bytes(free)} of ${bytes(all)} are free`,
  };
}

function showBrokers() {
  showRows(
    at('brokers'),
    cluster.brokers.map((broker) => {
      const roles = [
        broker.broker === cluster.controller ? 'controller' : '',
        broker.broker === cluster.broker ? 'this page' : '',
      ].filter(Boolean);
      const addresses = (broker.addresses ?? []).map(({host, port}) => `${host}:${port}`);
      return {
        key: broker.broker,
        cells: [
          [
            String(broker.broker),
            ' ',
            broker.is_live ? {text: roles.join(', '), kind: 'quiet'} : {text: 'down', kind: 'bad'},
          ],
          broker.is_live
            ? [
                name(addresses.join(', ')),
                broker.rack ? {text: ` ${broker.rack}`, kind: 'name quiet'} : '',
              ]
            : '–',
          count(broker.leaders),
          count(broker.replicas),
          broker.out_of_sync ? {text: count(broker.out_of_sync), kind: 'poor'} : '0',
          broker.is_live ? diskOf(broker.broker) : '–',
        ],
      };
    }),
  );
}

// --- Groups

const lagOf = ({lag}) => (lag === null ? '–' : count(lag));
const behindOf = ({lag_seconds: seconds}) =>
  seconds === null ? '–' : seconds === 0 ? '0' : duration(seconds);
// The broker writes a byte that is not UTF-8 as U+FFFD and two hexadecimal digits. A query needs
// the byte itself.
const inQuery = (text) => encodeURIComponent(text).replaceAll('%EF%BF%BD', '%');
const opener = (kind, text) => ({text, kind: 'name', opens: kind, isOpen: opened[kind].has(text)});

function showGroups() {
  if (!groups) return;
  const found = groups.filter(({group}) => group.toLowerCase().includes(search.toLowerCase()));
  found.sort(
    (a, b) =>
      (b.lag_seconds ?? 0) - (a.lag_seconds ?? 0) ||
      (b.lag ?? 0) - (a.lag ?? 0) ||
      (a.group < b.group ? -1 : 1),
  );
  const rows = [];
  for (const each of found.slice(0, rowsShown.groups)) {
    const members = counted(each.members, 'member');
    rows.push({
      key: `group ${each.group}`,
      cells: [
        [opener('group', each.group), {text: `${each.state}, ${members}`, kind: 'narrow quiet'}],
        {text: each.state, kind: ['Stable', 'Empty'].includes(each.state) ? '' : 'poor'},
        count(each.members),
        lagOf(each),
        behindOf(each),
      ],
    });
    if (opened.group.has(each.group))
      rows.push({key: `details ${each.group}`, detail: (cell) => showGroup(cell, each)});
  }
  showRows(at('groups'), rows);
  show(
    at('groups-note'),
    groups.length === 0
      ? 'No consumer group yet.'
      : found.length === 0
        ? 'No group has this in its name.'
        : '',
  );
  at('groups').hidden = found.length === 0;
  showMore(
    at('more-groups'),
    found.length - rowsShown.groups,
    `Show more of ${count(found.length)}`,
  );
}

function showGroup(cell, {group, coordinator, protocol, topics: of}) {
  const table = innerTable(cell, [
    ['Topic', ''],
    ['Lag', 'number'],
    ['Behind', 'number'],
  ]);
  showRows(
    table,
    of.map((each) => ({key: each.topic, cells: [name(each.topic), lagOf(each), behindOf(each)]})),
  );
  const note = table.caption ?? table.createCaption();
  show(note, [
    `Coordinator ${coordinator}${protocol ? `, assignor ${protocol}` : ''}. `,
    {text: 'Explain', link: `explain?group=${inQuery(group)}`},
  ]);
}

// --- Topics

const details = new Map(); // topic to the response that lists its partitions

function topicState({leaderless, under_replicated: behind}) {
  if (leaderless) return {text: `${count(leaderless)} without leader`, kind: 'bad'};
  if (behind) return {text: `${count(behind)} not in sync`, kind: 'poor'};
  return {text: 'in sync', kind: 'quiet'};
}

const rateOf = (value, format) => (value ? format(value) : {text: '0', kind: 'quiet'});

function showTopics() {
  if (!topics) return;
  const rows = [];
  for (const each of topics.topics) {
    rows.push({
      key: `topic ${each.topic}`,
      cells: [
        opener('topic', each.topic),
        rateOf(each.records_per_second, perSecond),
        rateOf(each.bytes_per_second, bytesPerSecond),
        count(each.partitions),
        topicState(each),
      ],
    });
    if (opened.topic.has(each.topic))
      rows.push({
        key: `details ${each.topic}`,
        detail: (cell) => showTopic(cell, details.get(each.topic)),
      });
  }
  showRows(at('topics'), rows);
  show(
    at('topics-note'),
    topics.total === 0
      ? 'No topic yet.'
      : topics.found === 0
        ? 'No topic has this in its name.'
        : '',
  );
  at('topics').hidden = topics.found === 0;
  const shown = topics.topics.length;
  showMore(
    at('more-topics'),
    shown < ROWS_MAX ? topics.found - shown : 0,
    `Show more of ${count(topics.found)}`,
  );
}

function showTopic(cell, detail) {
  if (!detail) return show(cell, 'Asking the broker');
  if (detail.error) return show(cell, detail.error);
  const table = innerTable(cell, [
    ['Partition', ''],
    ['Leader', ''],
    ['Replicas', ''],
    ['Records', 'number'],
    ['Size', 'number'],
  ]);
  showRows(
    table,
    detail.partitions.map((each) => ({
      key: each.partition,
      cells: [
        String(each.partition),
        each.leader === null ? {text: 'none', kind: 'bad'} : String(each.leader),
        each.replicas.flatMap((id) => [
          each.isr.includes(id)
            ? String(id)
            : {text: String(id), kind: 'poor missing', title: 'not in sync'},
          ' ',
        ]),
        each.log_end === undefined ? '–' : count(each.log_end - each.log_start),
        each.bytes === undefined ? '–' : bytes(each.bytes),
      ],
    })),
  );
  const rest = detail.total - detail.partitions.length;
  if (rest > 0)
    show(
      table.caption ?? table.createCaption(),
      `${count(detail.partitions.length)} of ${count(detail.total)} partitions, unhealthy first.`,
    );
}

// --- Requests

async function askCluster() {
  cluster = await ask('api/cluster');
  heardAt = Date.now();
}

async function askProblems() {
  problems = (await ask('api/problems')).problems;
}

async function askHistory(
  after = Math.max(
    0,
    ...[...histories.values()].map((samples) => samples.at(-1)?.at_ms - 3 * interval || 0),
  ),
) {
  const told = await ask(`api/history?after=${after}`);
  const newest = (broker) => histories.get(broker)?.at(-1)?.at_ms ?? 0;
  // If a broker was unreachable for a while, request its older samples too.
  if (told.brokers.some(({broker, samples}) => samples.length > 0 && newest(broker) < after))
    return askHistory(0);
  for (const each of told.brokers) {
    const samples = (histories.get(each.broker) ?? []).concat(
      samplesOf(each).filter((sample) => sample.at_ms > newest(each.broker)),
    );
    histories.set(
      each.broker,
      samples.filter((sample) => sample.at_ms > cluster.now_ms - HOUR),
    );
  }
  interval = told.interval_ms;
  showPlots();
}

async function askGroups() {
  groups = (await ask('api/groups')).groups;
  showGroups();
}

async function askTopics() {
  const asked = search;
  const found = await ask(
    `api/topics?limit=${rowsShown.topics}&search=${encodeURIComponent(asked)}`,
  );
  if (asked !== search) return; // a request for the newer search text is in flight
  topics = found;
  const shown = topics.topics.map(({topic}) => topic).filter((topic) => opened.topic.has(topic));
  showTopics();
  await Promise.all(
    shown.map(async (topic) => {
      details.set(
        topic,
        await ask(`api/topics?topic=${encodeURIComponent(topic)}`).catch((error) => ({
          error: error.message,
        })),
      );
    }),
  );
  if (shown.length) showTopics();
}

// One failed request must not hide the results of the others.
async function attempt(asking, note) {
  try {
    await asking();
  } catch (error) {
    if (
      !(error instanceof Refused) &&
      !['TimeoutError', 'TypeError', 'AbortError'].includes(error.name)
    )
      throw error;
    if (note) show(at(note), `Not known now: ${error.message}`);
  }
}

function showSilence() {
  const silent = !document.hidden && Date.now() - Math.max(heardAt, lookedAt) > 2 * INTERVAL;
  at('silence').hidden = !silent;
  document.body.classList.toggle('stale', silent);
  if (!silent) return;
  show(
    at('silence'),
    heardAt === null
      ? 'The broker does not answer. The page goes on asking.'
      : `The broker has not responded since ${clockWithSeconds(heardAt)}. ` +
          'The page shows its last response and keeps retrying.',
  );
}

let timer = null,
  asking = false;
async function refresh() {
  if (asking || document.hidden) return;
  asking = true;
  clearTimeout(timer);
  try {
    await attempt(askCluster);
    showSilence();
    if (cluster)
      await Promise.all([
        attempt(askProblems),
        attempt(askHistory, 'plots-note'),
        attempt(askGroups, 'groups-note'),
        attempt(askTopics, 'topics-note'),
      ]);
    if (cluster) showBrokers();
    showHealth();
  } finally {
    asking = false;
    timer = setTimeout(refresh, INTERVAL);
  }
}

// --- User input

function remember() {
  const state = new URLSearchParams();
  if (search) state.set('search', search);
  if (plotted) state.set('broker', plotted);
  for (const [kind, names] of Object.entries(opened))
    for (const each of names) state.append(kind, each);
  window.history.replaceState(null, '', String(state) ? `#${state}` : location.pathname);
}

function recall() {
  const state = new URLSearchParams(location.hash.slice(1));
  search = state.get('search') ?? '';
  at('search').value = search;
  plotted = state.get('broker') ?? '';
  for (const kind of Object.keys(opened)) opened[kind] = new Set(state.getAll(kind));
}

document.addEventListener('click', ({target}) => {
  const kind = target.dataset?.opens;
  if (!kind) return;
  const names = opened[kind];
  if (!names.delete(target.textContent)) names.add(target.textContent);
  remember();
  if (kind === 'group') showGroups();
  else attempt(askTopics, 'topics-note');
});
at('search').addEventListener('input', ({target}) => {
  search = target.value.trim();
  remember();
  showGroups();
  attempt(askTopics, 'topics-note');
});
at('plotted').addEventListener('change', ({target}) => {
  plotted = target.value;
  remember();
  showPlots();
});
at('more-topics').addEventListener('click', () => {
  rowsShown.topics = Math.min(rowsShown.topics * 2, ROWS_MAX);
  attempt(askTopics, 'topics-note');
});
at('more-groups').addEventListener('click', () => {
  rowsShown.groups *= 2;
  showGroups();
});
at('more-problems').addEventListener('click', () => {
  rowsShown.problems = Infinity;
  showHealth();
});
document.addEventListener('visibilitychange', () => {
  lookedAt = Date.now();
  refresh();
});
window.addEventListener('hashchange', () => {
  recall();
  refresh();
});
recall();
setInterval(showSilence, 1000);
refresh();
